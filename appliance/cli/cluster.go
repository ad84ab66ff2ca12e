package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/console"
	"github.com/pandabeardb/panda/appliance/status"
	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/replica"
	"github.com/pandabeardb/panda/cluster/route"
)

const clusterLong = `Form a cluster of running nodes, and show its state. Start each node with panda serve,
--cluster-listen, and --data or --cluster-dir. It runs alone until you run these commands:

  panda cluster init                      on the first node
  panda cluster token                     on the first node, once for each further node
  panda cluster join ADDRESS TOKEN        on the new node; ADDRESS is the first node's cluster.listen.
                                          The new node's keys are discarded

With init --mysql, all nodes that were started with --mysql serve the first node's tables.

Every command talks to the node on this machine through its admin port; --at
names another port.

Exit code: 0 done, 1 failed, 64 wrong arguments.`

const (
	clusterTimeout = member.CommandTimeout + 15*time.Second // so that the node's own timeout is reported first
	viewTimeout    = 3 * time.Minute
)

// clusterWidth is wide enough for all columns; a narrower terminal wraps the lines.
const clusterWidth = 200

// clusterCommand holds the state shared by the subcommands of `panda cluster`.
type clusterCommand struct {
	at     string
	wait   bool
	json   bool
	mysql  bool // the --mysql flag of init
	code   *int
	stderr io.Writer
}

// clusterCommands returns `panda cluster` with its subcommands.
func clusterCommands(code *int, stderr io.Writer) []*cobra.Command {
	o := &clusterCommand{code: code, stderr: stderr}
	c := &cobra.Command{Use: "cluster", Short: "Form a cluster of nodes, and show its state", Long: clusterLong}
	c.PersistentFlags().StringVar(&o.at, "at", operatorAddress, "the node's admin port, as host:port")
	copies, force := 2, false
	var oneOwner bool
	var start *cobra.Command
	start = o.order("init", "Create a cluster with this node as its first member", cobra.NoArgs, func([]string) (member.Order, error) {
		if oneOwner && !start.Flags().Changed("copies") {
			copies = route.CopiesMax
		}
		order, err := orderOfCopies(copies)
		order.OneOwner = oneOwner
		return order, err
	})
	start.Flags().IntVar(&copies, "copies", copies, "number of nodes that store each key")
	start.Flags().BoolVar(&oneOwner, "one-owner", false, "one node owns all keys, and up to four others are its replicas: Redis works as on a single server")
	start.Flags().BoolVar(&o.mysql, "mysql", false, "also serve MySQL from the cluster, starting with this node's tables")
	leave := o.order("leave [NODE]", "Remove a node from the cluster: this node, or the one whose number is given", cobra.MaximumNArgs(1), func(args []string) (member.Order, error) {
		order, err := orderOfNode(args)
		if order.Force = force; force && order.Node != 0 {
			err = errors.New("--force applies only to the node that receives the command; use --at to reach another node")
		}
		return order, err
	})
	leave.Flags().BoolVar(&force, "force", false, "leave a cluster whose voters are permanently lost, and keep this node's data")
	c.AddCommand(
		start,
		o.order("join ADDRESS TOKEN", "Join the cluster of the node whose cluster.listen is ADDRESS", cobra.ExactArgs(2), orderToJoin),
		o.order("replace NODE ADDRESS TOKEN", "Join a cluster as the replacement for a dead node", cobra.ExactArgs(3), func(args []string) (member.Order, error) {
			dead, err := orderOfNode(args[:1])
			order, wrong := orderToJoin(args[1:])
			order.Node = dead.Node
			return order, errors.Join(err, wrong)
		}),
		o.order("token", "Print a token that lets one node join within an hour", cobra.NoArgs, noOrder),
		o.order("drain [NODE]", "Move a node's slots to other nodes, so that it can be stopped", cobra.MaximumNArgs(1), orderOfNode),
		o.order("resume [NODE]", "Let a draining or leaving node receive slots again", cobra.MaximumNArgs(1), orderOfNode),
		leave,
		o.order("copies N", "Change the number of nodes that store each key", cobra.ExactArgs(1), func(args []string) (member.Order, error) {
			n, _ := strconv.Atoi(args[0]) // a non-number gives 0, which is rejected
			return orderOfCopies(n)
		}),
		o.order("keys", "Rotate the gossip encryption key without interrupting service", cobra.NoArgs, noOrder),
		o.view("status", "Show the cluster and its nodes", o.status),
		o.view("nodes", "List the nodes with their locations, addresses and versions", o.nodes),
		o.slotsView(),
		o.view("hints", "List the changes that are stored for unreachable nodes", o.hints),
	)
	c.AddCommand(o.mysqlCommands()...)
	return []*cobra.Command{c}
}

func orderOfCopies(n int) (member.Order, error) {
	if n < 1 || n > route.CopiesMax {
		return member.Order{}, fmt.Errorf("the number of copies must be from 1 to %d", route.CopiesMax)
	}
	return member.Order{Copies: n}, nil
}

func orderToJoin(args []string) (member.Order, error) {
	if _, _, err := net.SplitHostPort(args[0]); err != nil {
		return member.Order{}, fmt.Errorf("%q: the address must be the other node's cluster.listen, as HOST:PORT", args[0])
	}
	return member.Order{Address: args[0], Token: args[1]}, nil
}

func noOrder([]string) (member.Order, error) { return member.Order{}, nil }

func orderOfNode(args []string) (o member.Order, err error) {
	if len(args) == 0 {
		return o, nil
	}
	n, err := strconv.ParseUint(args[0], 10, 16)
	if err != nil || n == 0 {
		return o, fmt.Errorf("%q is not a node number; `panda cluster nodes` lists them", args[0])
	}
	o.Node = route.NodeID(n)
	return o, nil
}

// The method `order` creates a subcommand that changes the cluster.
func (o *clusterCommand) order(use, short string, args cobra.PositionalArgs, make func([]string) (member.Order, error)) *cobra.Command {
	var order member.Order
	c := &cobra.Command{
		Use: use, Short: short, Args: args, ValidArgsFunction: noFiles,
		PreRunE: func(_ *cobra.Command, args []string) (err error) {
			order, err = make(args)
			order.Name, _, _ = strings.Cut(use, " ")
			return err
		},
		Run: func(c *cobra.Command, _ []string) {
			if o.beforeOrder(c, order); *o.code != config.ExitOK {
				return
			}
			var reply member.OrderReply
			o.run(c, clusterTimeout, func(ctx context.Context, w io.Writer) error {
				body, err := json.Marshal(order)
				if err != nil {
					return err
				}
				if err := o.ask(ctx, http.MethodPost, member.PathOrder, body, &reply); err != nil {
					return err
				}
				if reply.Token != "" {
					fmt.Fprintln(w, reply.Token)
				}
				return nil
			})
			o.afterOrder(c, order, reply)
			o.waitIfAsked(c, order.Node)
		},
	}
	switch name, _, _ := strings.Cut(use, " "); name {
	case "join", "replace", "drain", "resume", "leave", "copies":
		c.Flags().BoolVar(&o.wait, "wait", false, "wait until all data has moved")
	}
	return c
}

func (o *clusterCommand) waitIfAsked(c *cobra.Command, node route.NodeID) {
	if o.wait && *o.code == config.ExitOK {
		o.untilCopied(c, node)
	}
}

// copiesEvery is how often the progress of slot copies is polled.
const copiesEvery = 500 * time.Millisecond

// untilCopied waits until no slot is being copied, and shows the progress. `node` is the node that the command
// names, or 0 for the one that has received it.
func (o *clusterCommand) untilCopied(c *cobra.Command, node route.NodeID) {
	ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var bar *progressbar.ProgressBar
	most, announced, wasLeaving := 0, false, false
	for {
		s, err := o.read(ctx)
		if m := shardsOf(&s); m != nil {
			s.Missing, s.Waiting = s.Missing+m.Moving, s.Waiting+m.Waiting
		}
		if err == nil && c.Name() == "leave" {
			node = cmp.Or(node, s.Self)
			phase := phaseOf(s, node)
			if wasLeaving && (phase == "serving" || phase == "draining") { // the first status may be older than the order
				err = fmt.Errorf("node %d stays in the cluster, because a later resume or drain has canceled its leave", node)
			}
			wasLeaving = wasLeaving || phase == "leaving"
		}
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			fmt.Fprintf(o.stderr, "panda: cluster %s: %v\n", c.Name(), err)
			*o.code = config.ExitFailure
			return
		case s.Missing == s.Waiting && !isLeaving(s):
			if bar != nil {
				_ = bar.Finish() // the bar is only cosmetic
			}
			if s.Waiting > 0 {
				fmt.Fprintf(o.stderr, "panda: cluster %s: %d copies wait for a node that is down\n", c.Name(), s.Waiting)
			}
			return
		case s.Waiting > 0 && s.Missing == s.Waiting && !announced: // all remaining copies wait for a node that is down, and a node is still leaving
			announced = true
			fmt.Fprintf(o.stderr, "panda: cluster %s: the remaining moves wait up to 10 minutes for a node that is down; if it is permanently lost, remove it with panda cluster leave\n", c.Name())
		}
		if bar == nil && console.Terminal(o.stderr) {
			bar = progressbar.NewOptions(1, progressbar.OptionSetWriter(o.stderr), progressbar.OptionSetDescription("slots"),
				progressbar.OptionFullWidth(), progressbar.OptionShowCount(), progressbar.OptionClearOnFinish())
		}
		if most = max(most, s.Missing); bar != nil {
			bar.ChangeMax(most + 1) // a full bar would stop updating
			_ = bar.Set(most - s.Missing)
		}
		select {
		case <-ctx.Done():
		case <-time.After(copiesEvery):
		}
	}
}

// phaseOf returns a node's phase, or "" if the node is not a member.
func phaseOf(s member.Status, id route.NodeID) string {
	for _, n := range s.Nodes {
		if n.ID == id {
			return n.Phase
		}
	}
	return ""
}

// isLeaving reports whether a live node is still handing over slots.
func isLeaving(s member.Status) bool {
	return slices.ContainsFunc(s.Nodes, func(n member.NodeStatus) bool {
		return n.Alive && (n.Phase == "leaving" || n.Phase == "draining" && n.Replicas > 0)
	})
}

// view creates a read-only subcommand.
func (o *clusterCommand) view(use, short string, show func(context.Context, io.Writer) error) *cobra.Command {
	c := &cobra.Command{
		Use: use, Short: short, Args: cobra.NoArgs, ValidArgsFunction: noFiles,
		Run: func(c *cobra.Command, _ []string) { o.run(c, viewTimeout, show) },
	}
	c.Flags().BoolVar(&o.json, "json", false, "print JSON")
	return c
}

// run calls f with a timeout, and prints its error.
func (o *clusterCommand) run(c *cobra.Command, most time.Duration, f func(context.Context, io.Writer) error) {
	ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	if err := f(ctx, c.OutOrStdout()); err != nil {
		fmt.Fprintf(o.stderr, "panda: cluster %s: %v\n", c.Name(), err)
		*o.code = config.ExitFailure
	}
}

// errorBytesMax limits a node's error message, which may list statements for the operator to run.
const errorBytesMax = 1 << 20

var errNoCluster = errors.New("that node was started without cluster.listen")

// ask sends a request to the node's admin port.
func (o *clusterCommand) ask(ctx context.Context, method, path string, body []byte, reply any) error {
	r, err := http.NewRequestWithContext(ctx, method, "http://"+o.at+path, bytes.NewReader(body))
	if err == nil {
		err = status.Authorize(r)
	}
	if err != nil {
		return err
	}
	r.Header.Set(status.SnapshotHeader, status.ClusterValue)
	client := http.Client{Transport: &http.Transport{DialContext: (&net.Dialer{}).DialContext}} // no proxy: the node is on this host
	defer client.CloseIdleConnections()
	got, err := client.Do(r)
	if err != nil {
		return fmt.Errorf("the node's admin port does not answer (use --at to name another port): %w", err)
	}
	defer got.Body.Close()
	switch got.StatusCode {
	case http.StatusOK:
		return json.NewDecoder(got.Body).Decode(reply)
	case http.StatusNotFound, http.StatusMethodNotAllowed:
		return errNoCluster
	}
	text, err := io.ReadAll(io.LimitReader(got.Body, errorBytesMax))
	return errors.Join(errors.New(strings.TrimSpace(string(text))), err)
}

// The method `printed` prints v as JSON if --json was given, and reports whether it did.
func (o *clusterCommand) printed(w io.Writer, v any) (done bool, err error) {
	if !o.json {
		return false, nil
	}
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return true, e.Encode(v)
}

func (o *clusterCommand) print(w io.Writer, p *console.Page) error {
	return p.Print(w, console.Size{Width: clusterWidth}, console.Terminal(w))
}

func (o *clusterCommand) read(ctx context.Context) (s member.Status, err error) {
	err = o.ask(ctx, http.MethodGet, member.PathStatus, nil, &s)
	return s, err
}

const alone = "This node is in no cluster. Create one with `panda cluster init`, or join one with `panda cluster join`."

func (o *clusterCommand) status(ctx context.Context, w io.Writer) error {
	s, err := o.read(ctx)
	if err != nil {
		return err
	}
	if done, err := o.printed(w, s); done {
		return err
	}
	p := &console.Page{}
	if s.Cluster == "" {
		p.Line(alone)
		if problem := s.WriteProblem(); problem != "" {
			p.Line("%s", problem)
		}
		return o.print(w, p)
	}
	leader := "none (nothing can change until a majority of the voters is up)"
	if s.Leader != 0 {
		leader = fmt.Sprint("node ", s.Leader)
	}
	copies := s.Copies
	if s.Owner != 0 { // with one owner, Copies is a maximum and may exceed the number of nodes
		copies = min(copies, len(s.Nodes))
	}
	p.Line("cluster %s, nodes: %d, copies of each key: %d, epoch %d, seen by node %d; leader: %s", s.Cluster, len(s.Nodes), copies, s.Epoch, s.Self, leader)
	if s.Owner != 0 {
		p.Line("node %d owns all keys", s.Owner)
		smaller := smallerReplicas(&s)
		for _, n := range s.Nodes {
			if n.TooSmall {
				p.Line("Node %d has less memory than the owner and has evicted keys. Those keys will be lost if it takes over. Give it more memory.", n.ID)
			} else if slices.Contains(smaller, n.ID) {
				p.Line("Node %d has less memory than the owner. If it takes over, it may refuse writes with OOM under noeviction, or lack keys under a policy that evicts.", n.ID)
			}
		}
	}
	if problem := s.WriteProblem(); problem != "" {
		p.Line("%s", problem)
	}
	for _, n := range s.AbsentOwners() {
		p.Line("The keys of %d slots are unavailable, because their owner, node %d, is down.", n.Owned, n.ID)
		p.Line("Start it. If it is gone for good, `panda cluster leave %d` gives up the keys that only it has.", n.ID)
	}
	if n := hostsOf(&s); n > 0 {
		p.Line("Each key is on only %d of the nodes, because nodes on the same host do not replicate each other. `panda cluster nodes` lists the hosts, and cluster.host sets a node's host.", n)
	}
	if n := s.Missing - s.Waiting; n > 0 && s.Leader == 0 {
		p.Line("%d copies of slots are missing until the cluster has a leader", n)
	} else if n > 0 {
		p.Line("%d copies of slots are being transferred", n)
	}
	if s.Waiting > 0 {
		p.Line("%d copies of slots wait for a node that is down", s.Waiting)
	}
	t := console.NewTable(
		console.Column{Name: "node"}, console.Column{Name: "state", Left: true}, console.Column{Name: "clients", Left: true}, console.Column{Name: "slots"},
		console.Column{Name: "copies"}, console.Column{Name: "items"}, console.Column{Name: "bytes"},
		console.Column{Name: "vote", Left: true},
	)
	for _, n := range s.Nodes {
		t.Row(fmt.Sprint(n.ID), stateOf(n), n.Clients, fmt.Sprint(n.Owned), fmt.Sprint(n.Replicas-n.Owned), fmt.Sprint(n.Items),
			console.Bytes(float64(n.Bytes)), map[bool]string{true: "yes", false: "no"}[n.Voter])
	}
	p.Table(t)
	if m := shardsOf(&s); m != nil {
		printShards(p, m)
	}
	return o.print(w, p)
}

// smallerReplicas returns the replicas that have a lower memory limit than the owner, in a cluster with one owner.
func smallerReplicas(s *member.Status) (ids []route.NodeID) {
	owner := slices.IndexFunc(s.Nodes, func(n member.NodeStatus) bool { return n.ID == s.Owner })
	for _, n := range s.Nodes {
		if owner >= 0 && n.Replicas > 0 && n.Capacity < s.Nodes[owner].Capacity {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// hostsOf returns the number of hosts if there are too few for all copies of a key, and otherwise 0. There are often too few
// with machines cloned from one image, because they have the same machine ID.
func hostsOf(s *member.Status) int {
	hosts, serving := map[string]bool{}, 0
	for _, n := range s.Nodes {
		if n.Phase == "serving" {
			hosts[n.Host] = true
			serving++
		}
	}
	if len(hosts) >= min(s.Copies, serving) {
		return 0
	}
	return len(hosts)
}

// stateOf returns a short description of a node's state.
func stateOf(n member.NodeStatus) string {
	switch {
	case !n.Alive && n.Release == "":
		return "not seen yet"
	case !n.Alive && n.Phase == "leaving": // the node has the only copy of some slots, so it must come back, or `panda cluster leave` must be repeated
		return "leaving, down for " + console.Span(n.SinceS)
	case !n.Alive:
		return "down for " + console.Span(n.SinceS)
	case n.Phase == "draining" && n.Replicas == 0:
		return "drained"
	case n.Phase != "serving":
		return n.Phase
	}
	return "up"
}

func (o *clusterCommand) nodes(ctx context.Context, w io.Writer) error {
	s, err := o.read(ctx)
	if err != nil {
		return err
	}
	if done, err := o.printed(w, s.Nodes); done {
		return err
	}
	if len(s.Nodes) == 0 {
		fmt.Fprintln(w, alone)
		return nil
	}
	t := console.NewTable(
		console.Column{Name: "node"}, console.Column{Name: "state", Left: true}, console.Column{Name: "address", Left: true}, console.Column{Name: "data center", Left: true},
		console.Column{Name: "rack", Left: true}, console.Column{Name: "host", Left: true}, console.Column{Name: "memory"}, console.Column{Name: "version", Left: true},
	)
	for _, n := range s.Nodes {
		t.Row(fmt.Sprint(n.ID), stateOf(n), n.Address, n.DataCenter, n.Rack, n.Host, console.Bytes(float64(n.Capacity)), n.Release)
	}
	p := &console.Page{}
	p.Table(t)
	return o.print(w, p)
}

// slotsView is `panda cluster slots`.
func (o *clusterCommand) slotsView() *cobra.Command {
	check := false
	c := o.view("slots", "List the nodes that store each slot, the owner first", o.slots)
	list := c.Run
	c.Run = func(c *cobra.Command, args []string) {
		if check {
			o.run(c, member.CheckTimeout+clusterTimeout, o.check)
		} else {
			list(c, args)
		}
	}
	c.Flags().BoolVar(&check, "check", false, "compare all replicas with their owners, and resynchronize those that differ")
	return c
}

// forEachReport queries all nodes, and calls f with each node's report.
func (o *clusterCommand) forEachReport(ctx context.Context, w io.Writer, path string, f func(t member.NodeReport) error) error {
	var list []member.NodeReport
	if err := o.ask(ctx, http.MethodGet, path, nil, &list); err != nil {
		return err
	}
	if done, err := o.printed(w, list); done {
		return err
	}
	var failed error
	for _, t := range list {
		if t.Error != "" {
			failed = errors.Join(failed, fmt.Errorf("node %d: %s", t.Node, t.Error))
		} else if err := f(t); err != nil {
			return err
		}
	}
	return failed
}

func (o *clusterCommand) hints(ctx context.Context, w io.Writer) error {
	t := console.NewTable(
		console.Column{Name: "kept by"}, console.Column{Name: "for"}, console.Column{Name: "slots"}, console.Column{Name: "bytes"},
		console.Column{Name: "since", Left: true}, console.Column{Name: "state", Left: true},
	)
	rows := 0
	err := o.forEachReport(ctx, w, member.PathHints, func(report member.NodeReport) error {
		var list []replica.Hint
		if err := json.Unmarshal(report.Reply, &list); err != nil {
			return err
		}
		for _, h := range list {
			rows++
			t.Row(fmt.Sprint(report.Node), fmt.Sprint(h.For), fmt.Sprint(h.Slots), console.Bytes(float64(h.Bytes)), console.Span(h.SinceS),
				map[bool]string{true: "being sent", false: "waits"}[h.Sends])
		}
		return nil
	})
	if o.json {
		return err
	}
	s, unread := o.read(ctx)
	shards := shardHints(shardsOf(&s))
	if err != nil && rows == 0 && shards == nil {
		return err
	}
	p := &console.Page{}
	if rows > 0 {
		p.Table(t)
	}
	if shards != nil {
		p.Table(shards)
	} else if rows == 0 {
		p.Line("No hints are stored: either all nodes are reachable, or the unreachable ones will get a full copy.")
	}
	return errors.Join(err, unread, o.print(w, p))
}

func (o *clusterCommand) slots(ctx context.Context, w io.Writer) error {
	var list []member.SlotRange
	if err := o.ask(ctx, http.MethodGet, member.PathSlots, nil, &list); err != nil {
		return err
	}
	if done, err := o.printed(w, list); done {
		return err
	}
	if len(list) == 0 {
		fmt.Fprintln(w, alone)
	}
	sets := map[string]*slotSet{}
	for _, r := range list {
		name := strings.Trim(fmt.Sprint(r.Nodes), "[]")
		if sets[name] == nil {
			sets[name] = &slotSet{}
		}
		sets[name].add(r)
	}
	for _, name := range slices.Sorted(maps.Keys(sets)) {
		fmt.Fprintf(w, "nodes %s: %d slots:%s\n", name, sets[name].count, sets[name].text.String())
	}
	return nil
}

// slotSet is a set of slots that are stored on the same nodes.
type slotSet struct {
	count int
	text  strings.Builder
}

func (s *slotSet) add(r member.SlotRange) {
	s.count += int(r.To-r.From) + 1
	if r.To == r.From {
		fmt.Fprintf(&s.text, " %d", r.From)
	} else {
		fmt.Fprintf(&s.text, " %d-%d", r.From, r.To)
	}
}
