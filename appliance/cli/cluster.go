package cli

import (
	"bytes"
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

const clusterLong = `Form a cluster of running nodes, and see how it stands. Each node is started by
panda serve with --cluster-listen and --data or --cluster-dir, and is alone at first:

  panda cluster init                      on the first node
  panda cluster token                     there, for each further node
  panda cluster join ADDRESS TOKEN        on the new node; ADDRESS is the first one's cluster.listen.
                                          What the new node has is given up

With init --mysql, the nodes that were started with --mysql serve the first one's tables together.

Every command talks to the node of this machine by its operator's port; --at
names another port.

Exit code: 0 done, 1 not done, 64 wrong arguments.`

const (
	clusterTimeout = member.CommandTimeout + 15*time.Second // the node says first that something takes too long
	viewTimeout    = 3 * time.Minute
)

// clusterWidth fits all columns: a terminal breaks lines that are too long for it.
const clusterWidth = 200

// clusterCommand is what the commands of `panda cluster` have in common.
type clusterCommand struct {
	at     string
	wait   bool
	json   bool
	mysql  bool // init
	code   *int
	stderr io.Writer
}

// clusterCommands are those that form a cluster.
func clusterCommands(code *int, stderr io.Writer) []*cobra.Command {
	o := &clusterCommand{code: code, stderr: stderr}
	c := &cobra.Command{Use: "cluster", Short: "Form a cluster of nodes, and see how it stands", Long: clusterLong}
	c.PersistentFlags().StringVar(&o.at, "at", operatorAddress, "the node's operator's port, host:port")
	copies, force := 2, false
	var oneOwner bool
	var start *cobra.Command
	start = o.order("init", "Begin a cluster, of which this node is the first", cobra.NoArgs, func([]string) (member.Order, error) {
		if oneOwner && !start.Flags().Changed("copies") {
			copies = route.CopiesMax
		}
		order, err := orderOfCopies(copies)
		order.OneOwner = oneOwner
		return order, err
	})
	start.Flags().IntVar(&copies, "copies", copies, "how many nodes have each key")
	start.Flags().BoolVar(&oneOwner, "one-owner", false, "one node owns all keys, and up to four others are its replicas: Redis works as on a single server")
	start.Flags().BoolVar(&o.mysql, "mysql", false, "serve MySQL from the cluster too, beginning with this node's tables")
	leave := o.order("leave [NODE]", "Take a node out of the cluster; this one, unless its number is given", cobra.MaximumNArgs(1), func(args []string) (member.Order, error) {
		order, err := orderOfNode(args)
		if order.Force = force; force && order.Node != 0 {
			err = errors.New("--force is for the node that is asked: --at names another")
		}
		return order, err
	})
	leave.Flags().BoolVar(&force, "force", false, "leave a cluster whose voters are gone for good, and keep what is here")
	c.AddCommand(
		start,
		o.order("join ADDRESS TOKEN", "Join the cluster of the node whose cluster.listen is ADDRESS", cobra.ExactArgs(2), orderToJoin),
		o.order("replace NODE ADDRESS TOKEN", "Join likewise, in the place of a dead node", cobra.ExactArgs(3), func(args []string) (member.Order, error) {
			dead, err := orderOfNode(args[:1])
			order, wrong := orderToJoin(args[1:])
			order.Node = dead.Node
			return order, errors.Join(err, wrong)
		}),
		o.order("token", "Print a token with which one node may join, within an hour", cobra.NoArgs, noOrder),
		o.order("drain [NODE]", "Have a node give its slots away, so that it can be stopped", cobra.MaximumNArgs(1), orderOfNode),
		o.order("resume [NODE]", "Have a node that drains, or leaves, get slots again", cobra.MaximumNArgs(1), orderOfNode),
		leave,
		o.order("copies N", "Change how many nodes have each key", cobra.ExactArgs(1), func(args []string) (member.Order, error) {
			n, _ := strconv.Atoi(args[0]) // what is no number is refused as 0 is
			return orderOfCopies(n)
		}),
		o.order("keys", "Change the key of gossip, without a pause", cobra.NoArgs, noOrder),
		o.view("status", "Show the cluster and its nodes", o.status),
		o.view("nodes", "List the nodes: places, addresses, versions", o.nodes),
		o.slotsView(),
		o.view("hints", "List what is kept for nodes that are away", o.hints),
	)
	c.AddCommand(o.mysqlCommands()...)
	return []*cobra.Command{c}
}

func orderOfCopies(n int) (member.Order, error) {
	if n < 1 || n > route.CopiesMax {
		return member.Order{}, fmt.Errorf("a key has 1 to %d copies", route.CopiesMax)
	}
	return member.Order{Copies: n}, nil
}

func orderToJoin(args []string) (member.Order, error) {
	if _, _, err := net.SplitHostPort(args[0]); err != nil {
		return member.Order{}, fmt.Errorf("%q: the other node's cluster.listen is HOST:PORT", args[0])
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
		return o, fmt.Errorf("%q is no node's number; `panda cluster nodes` lists them", args[0])
	}
	o.Node = route.NodeID(n)
	return o, nil
}

// order makes a command that changes something.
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
			o.waitIfAsked(c)
		},
	}
	switch name, _, _ := strings.Cut(use, " "); name {
	case "join", "replace", "drain", "resume", "leave", "copies":
		c.Flags().BoolVar(&o.wait, "wait", false, "return when everything is where it belongs")
	}
	return c
}

func (o *clusterCommand) waitIfAsked(c *cobra.Command) {
	if o.wait && *o.code == config.ExitOK {
		o.untilCopied(c)
	}
}

// copiesEvery is how often is looked how far copies are.
const copiesEvery = 500 * time.Millisecond

// untilCopied waits until no copy of a slot is on its way, and shows how far that is.
func (o *clusterCommand) untilCopied(c *cobra.Command) {
	ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var bar *progressbar.ProgressBar
	most, told := 0, false
	for {
		s, err := o.read(ctx)
		if m := shardsOf(&s); m != nil {
			s.Missing, s.Waiting = s.Missing+m.Moving, s.Waiting+m.Waiting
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
				_ = bar.Finish() // it only decorates
			}
			if s.Waiting > 0 {
				fmt.Fprintf(o.stderr, "panda: cluster %s: %d copies wait for a node that is down\n", c.Name(), s.Waiting)
			}
			return
		case s.Waiting > 0 && s.Missing == s.Waiting && !told: // its slots have too few copies without it
			told = true
			fmt.Fprintf(o.stderr, "panda: cluster %s: the rest waits for a node that is down, for 10 minutes; if it is gone for good, have it leave\n", c.Name())
		}
		if bar == nil && console.Terminal(o.stderr) {
			bar = progressbar.NewOptions(1, progressbar.OptionSetWriter(o.stderr), progressbar.OptionSetDescription("slots"),
				progressbar.OptionFullWidth(), progressbar.OptionShowCount(), progressbar.OptionClearOnFinish())
		}
		if most = max(most, s.Missing); bar != nil {
			bar.ChangeMax(most + 1) // a bar that is full has ended
			_ = bar.Set(most - s.Missing)
		}
		select {
		case <-ctx.Done():
		case <-time.After(copiesEvery):
		}
	}
}

// isLeaving reports whether a node that lives still has slots that it gives away.
func isLeaving(s member.Status) bool {
	return slices.ContainsFunc(s.Nodes, func(n member.NodeStatus) bool {
		return n.Alive && (n.Phase == "leaving" || n.Phase == "draining" && n.Replicas > 0)
	})
}

// view makes a command that shows something.
func (o *clusterCommand) view(use, short string, show func(context.Context, io.Writer) error) *cobra.Command {
	c := &cobra.Command{
		Use: use, Short: short, Args: cobra.NoArgs, ValidArgsFunction: noFiles,
		Run: func(c *cobra.Command, _ []string) { o.run(c, viewTimeout, show) },
	}
	c.Flags().BoolVar(&o.json, "json", false, "print JSON")
	return c
}

// run does something that takes so long at most.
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

var errNoCluster = errors.New("that node was started without cluster.listen")

// ask asks the node.
func (o *clusterCommand) ask(ctx context.Context, method, path string, body []byte, reply any) error {
	r, err := http.NewRequestWithContext(ctx, method, "http://"+o.at+path, bytes.NewReader(body))
	if err == nil {
		err = status.Authorize(r)
	}
	if err != nil {
		return err
	}
	r.Header.Set(status.SnapshotHeader, status.ClusterValue)
	client := http.Client{Transport: &http.Transport{DialContext: (&net.Dialer{}).DialContext}} // no proxy: it is on this host
	defer client.CloseIdleConnections()
	got, err := client.Do(r)
	if err != nil {
		return fmt.Errorf("the node's operator's port does not answer (--at names another): %w", err)
	}
	defer got.Body.Close()
	switch got.StatusCode {
	case http.StatusOK:
		return json.NewDecoder(got.Body).Decode(reply)
	case http.StatusNotFound, http.StatusMethodNotAllowed:
		return errNoCluster
	}
	text, err := io.ReadAll(io.LimitReader(got.Body, 1<<10))
	return errors.Join(errors.New(strings.TrimSpace(string(text))), err)
}

// printed prints v as JSON, if that is wanted.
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

const alone = "This node is in no cluster. `panda cluster init` begins one, `panda cluster join` joins one."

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
		return o.print(w, p)
	}
	leader := "nobody: nothing can change until a majority of the voters is there"
	if s.Leader != 0 {
		leader = fmt.Sprint("node ", s.Leader)
	}
	copies := s.Copies
	if s.Owner != 0 { // there it is an upper bound by default
		copies = min(copies, len(s.Nodes))
	}
	p.Line("cluster %s, nodes: %d, copies of each key: %d, epoch %d, seen by node %d; leader: %s", s.Cluster, len(s.Nodes), copies, s.Epoch, s.Self, leader)
	if s.Owner != 0 {
		p.Line("node %d owns all keys", s.Owner)
	}
	if problem := s.WriteProblem(); problem != "" {
		p.Line("%s", problem)
	}
	if n := hostsOf(&s); n > 0 {
		p.Line("Each key is on %d only: nodes of one host keep no copies for each other. `panda cluster nodes` lists their hosts, cluster.host sets them.", n)
	}
	if n := s.Missing - s.Waiting; n > 0 {
		p.Line("%d copies of slots are on their way", n)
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

// hostsOf is how many hosts there are, if that keeps keys from having all of their copies; 0: it does not. Machines that
// were cloned from one image often have the same id.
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

// stateOf is a node's state in a word or two.
func stateOf(n member.NodeStatus) string {
	switch {
	case !n.Alive && n.Release == "":
		return "not seen yet"
	case !n.Alive && n.Phase == "leaving": // nobody else has what it was to give away: it is to be told again, or to return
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
	c := o.view("slots", "List who has which slots, the owner first", o.slots)
	list := c.Run
	c.Run = func(c *cobra.Command, args []string) {
		if check {
			o.run(c, member.CheckTimeout+clusterTimeout, o.check)
		} else {
			list(c, args)
		}
	}
	c.Flags().BoolVar(&check, "check", false, "compare all replicas with their owners, and copy those again that differ")
	return c
}

// told asks all nodes, and gives what each said to f.
func (o *clusterCommand) told(ctx context.Context, w io.Writer, path string, f func(t member.NodeReport) error) error {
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
	err := o.told(ctx, w, member.PathHints, func(told member.NodeReport) error {
		var list []replica.Hint
		if err := json.Unmarshal(told.Reply, &list); err != nil {
			return err
		}
		for _, h := range list {
			rows++
			t.Row(fmt.Sprint(told.Node), fmt.Sprint(h.For), fmt.Sprint(h.Slots), console.Bytes(float64(h.Bytes)), console.Span(h.SinceS),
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
		p.Line("Nothing is kept: no node is away, or it will get a full copy.")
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

// slotSet is the slots that the same nodes have.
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
