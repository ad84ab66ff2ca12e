package cli

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/credentials"
	"github.com/pandabeardb/panda/perf/load"
)

const benchLong = `Put load on a running panda, memcached, Redis or MySQL, and report throughput and latency.

ADDRESS is host:port, the path of a Unix socket, redis://HOST or mysql://HOST (default
127.0.0.1:11211). The ports 6379 and 3306 imply their protocols. The benchmark stores the
keys panda-bench:00000000 and so on. They remain on the server and may evict other data,
so an address that may be on another host requires --yes.

For MySQL, the keys are rows of an InnoDB table in the database panda_bench. A get
is a SELECT by primary key, and a set is an INSERT … ON DUPLICATE KEY UPDATE that
commits. The benchmark logs in as root unless --auth-file names another account.

It first stores every key once (--fill=false skips this). It then sends gets and sets
in the given --ratio, for --duration or until --requests have been answered. Without
--rate, each connection sends --depth requests and waits for all replies before it sends
more. With --rate, requests are sent on a fixed schedule and latency is measured from the
scheduled time, so server stalls show in the result. Every reply is checked. The load
generator competes for CPU time with a server on the same machine.

Exit code: 0 done, 1 failed, 2 done but the server refused requests, 64 wrong
arguments, 130 interrupted.`

// benchSizesMax limits the number of value sizes, each of which needs its own connections.
const benchSizesMax = 16

// benchOptions are the flags of `panda bench`.
type benchOptions struct {
	address     string
	yes, json   bool
	connections int
	threads     int
	depth       int
	keysPerGet  int
	sizes       []int
	keys        int
	zipf        float64
	ratio       string
	requests    int64
	duration    time.Duration
	rate        float64
	protocol    string
	udp         bool
	fill        bool
	seed        uint64
	tls         benchTLS
	login       login
}

// benchTLS holds the TLS flags of `panda bench`.
type benchTLS struct {
	on, insecure        bool
	ca, cert, key, name string
}

func newBench(code *int, stderr io.Writer) *cobra.Command {
	o := &benchOptions{}
	c := &cobra.Command{
		Use:        "bench [ADDRESS]",
		SuggestFor: []string{"benchmark", "load"},
		Short:      "Put load on a memcache, Redis or MySQL port, and measure it",
		Long:       benchLong,
		Example: "  panda bench\n  panda bench --protocol redis\n  panda bench mysql://127.0.0.1 -c 8\n  panda bench --depth 16 --ratio 1:0 --value-size 100,1000,10000\n" +
			"  panda bench 10.0.0.5:11211 --yes --rate 20000 --duration 1m --json",
		Args:    cobra.MaximumNArgs(1),
		PreRunE: func(_ *cobra.Command, args []string) error { return o.check(args) },
		Run: func(c *cobra.Command, _ []string) {
			ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			*code = o.run(ctx, c.OutOrStdout(), stderr)
		},
		ValidArgsFunction: noFiles,
	}
	o.bind(c)
	return c
}

func (o *benchOptions) bind(c *cobra.Command) {
	f := c.Flags()
	f.SortFlags = false
	f.IntVarP(&o.connections, "connections", "c", 50, fmt.Sprintf("connections, at most %d", load.ConnectionsMax))
	f.IntVarP(&o.threads, "threads", "t", 1, "threads that drive the connections")
	f.IntVarP(&o.depth, "depth", "P", 1, "pipeline depth: requests that a connection sends at once")
	f.IntVar(&o.keysPerGet, "keys-per-get", 1, "keys in each get")
	f.IntSliceVarP(&o.sizes, "value-size", "s", []int{100}, "value size in bytes; with several sizes, each gets a share of the keys and connections")
	f.IntVarP(&o.keys, "keys", "k", 100_000, "number of keys")
	f.Float64Var(&o.zipf, "zipf", 0, "skew of the keys' distribution, such as 1.0; 0: all are equally likely")
	f.StringVar(&o.ratio, "ratio", "9:1", "ratio of gets to sets")
	f.Int64VarP(&o.requests, "requests", "n", 0, "stop after this many requests instead of after a time")
	f.DurationVarP(&o.duration, "duration", "d", 10*time.Second, "stop after this time")
	f.Float64Var(&o.rate, "rate", 0, "requests per second, sent on a fixed schedule; 0: as fast as replies arrive")
	f.StringVar(&o.protocol, "protocol", "", "text, meta, binary, redis or mysql (default: implied by ADDRESS, otherwise text)")
	f.BoolVar(&o.udp, "udp", false, "use UDP, with one request at a time")
	f.BoolVar(&o.fill, "fill", true, "store all keys before measuring")
	f.Uint64Var(&o.seed, "seed", 1, "random seed for the order of keys")
	f.BoolVar(&o.tls.on, "tls", false, "TLS")
	f.StringVar(&o.tls.ca, "tls-ca", "", "file of trusted CA certificates (PEM; default: the system's)")
	f.StringVar(&o.tls.cert, "tls-cert", "", "client certificate file (PEM)")
	f.StringVar(&o.tls.key, "tls-key", "", "private key file of the client certificate (PEM)")
	f.StringVar(&o.tls.name, "tls-name", "", "the name that the server's certificate must have (default: the host of ADDRESS)")
	f.BoolVar(&o.tls.insecure, "tls-insecure", false, "accept any certificate")
	o.login.flag(c, "auth-file", "log in")
	f.BoolVar(&o.yes, "yes", false, "allow the benchmark to run against another host")
	f.BoolVar(&o.json, "json", false, "print JSON")
	for _, flag := range []string{"connections", "threads", "depth", "keys-per-get", "value-size", "keys", "zipf", "ratio", "requests", "duration",
		"rate", "seed", "tls-name"} {
		complete(c, flag)
	}
	complete(c, "protocol", "text\tget and set", "meta\tmg and ms", "binary\tthe binary protocol", "redis\tGET and SET", "mysql\tSELECT and INSERT")
}

// check validates the flags before anything is sent.
func (o *benchOptions) check(args []string) (err error) {
	given := "127.0.0.1"
	if len(args) > 0 {
		if err := switchValue(args, "fill"); err != nil {
			return err
		}
		given = args[0]
	}
	if err := o.chooseAddress(given); err != nil {
		return err
	}
	if !loopback(o.address) && !o.yes {
		return fmt.Errorf("%s may be another host, and the benchmark's keys could evict its data. Pass --yes to continue", o.address)
	}
	if _, err := o.getShare(); err != nil {
		return err
	}
	if err := o.checkNumbers(); err != nil {
		return err
	}
	if err := o.checkTogether(); err != nil {
		return err
	}
	return o.login.read()
}

// checkNumbers checks each number against the limits of package load.
func (o *benchOptions) checkNumbers() error {
	if len(o.sizes) < 1 || len(o.sizes) > benchSizesMax {
		return fmt.Errorf("--value-size takes 1 to %d sizes", benchSizesMax)
	}
	type bound struct {
		flag          string
		n, least, max int
	}
	bounds := []bound{
		{"connections", o.connections, 1, load.ConnectionsMax}, {"threads", o.threads, 1, load.ConnectionsMax},
		{"depth", o.depth, 1, load.DepthMax}, {"keys-per-get", o.keysPerGet, 1, load.DepthMax}, {"keys", o.keys, 1, load.KeysMax},
	}
	sizeMax := load.ValueSizeMax
	if o.udp {
		sizeMax = load.DatagramValueMax
	}
	for _, size := range o.sizes {
		bounds = append(bounds, bound{"value-size", size, 1, sizeMax})
	}
	for _, b := range bounds {
		if b.n < b.least || b.n > b.max {
			return fmt.Errorf("--%s must be from %d to %d, not %d", b.flag, b.least, b.max, b.n)
		}
	}
	switch {
	case o.requests < 0:
		return errors.New("--requests must be 0 or more")
	case o.requests == 0 && o.duration <= 0:
		return errors.New("--duration must be a time, such as 10s, unless --requests is given")
	case !(o.rate >= 0 && o.zipf >= 0): // also rejects NaN
		return errors.New("--rate and --zipf must be 0 or more")
	}
	return nil
}

// checkTogether rejects conflicting flags.
func (o *benchOptions) checkTogether() error {
	switch {
	case o.protocol != "text" && o.protocol != "meta" && o.protocol != "binary" && usualPorts[o.protocol] == "":
		return fmt.Errorf("--protocol must be text, meta, binary, redis or mysql, not %q", o.protocol)
	case o.udp && usualPorts[o.protocol] != "":
		return errors.New("--udp: only memcached's protocols support UDP")
	case o.protocol == "mysql" && (o.depth > 1 || o.threads > 1 || o.tls.on):
		return errors.New("--protocol mysql sends one statement at a time on each connection, and does not support --depth, --threads or --tls")
	case o.connections < len(o.sizes):
		return errors.New("--value-size: each size needs at least one connection")
	case o.keys < len(o.sizes):
		return errors.New("--value-size: each size needs at least one key")
	case o.protocol != "text" && o.keysPerGet > 1:
		return fmt.Errorf("--keys-per-get: --protocol %s allows only one key per get", o.protocol)
	case o.protocol == "binary" && o.rate > 0 && o.depth > 1:
		return errors.New("--depth: with --rate, requests of the binary protocol are sent one by one")
	case o.udp && strings.HasPrefix(o.address, "/"):
		return errors.New("--udp cannot be used with a Unix socket")
	case o.udp && o.login.file != "":
		return errors.New("--udp cannot be used with --auth-file: UDP has no login")
	case o.udp && (o.depth > 1 || o.rate > 0 || o.tls.on):
		return errors.New("--udp sends one request at a time, and does not support --depth, --rate or --tls")
	case (o.tls.ca != "" || o.tls.cert != "" || o.tls.key != "" || o.tls.name != "" || o.tls.insecure) && !o.tls.on:
		return errors.New("the --tls-… flags require --tls")
	}
	return nil
}

// getShare returns the share of gets in --ratio.
func (o *benchOptions) getShare() (float64, error) {
	g, s, ok := strings.Cut(o.ratio, ":")
	gets, err1 := strconv.ParseFloat(g, 64)
	sets, err2 := strconv.ParseFloat(s, 64)
	if !ok || err1 != nil || err2 != nil || !(gets >= 0 && sets >= 0 && gets+sets > 0 && gets+sets < 1e9) {
		return 0, fmt.Errorf("--ratio must be GETS:SETS, such as 9:1, not %q", o.ratio)
	}
	return gets / (gets + sets), nil
}

// config builds the TLS configuration from the flags.
func (t *benchTLS) config(address string) (*tls.Config, error) {
	if !t.on {
		return nil, nil
	}
	c := &tls.Config{ServerName: t.name, InsecureSkipVerify: t.insecure}
	if c.ServerName == "" {
		c.ServerName, _, _ = net.SplitHostPort(address)
	}
	if t.ca != "" {
		pem, err := os.ReadFile(t.ca)
		if err != nil {
			return nil, err
		}
		c.RootCAs = x509.NewCertPool()
		if !c.RootCAs.AppendCertsFromPEM(credentials.NormalizePEM(pem)) {
			return nil, fmt.Errorf("--tls-ca: %s holds no certificate", t.ca)
		}
	}
	if t.cert != "" || t.key != "" {
		pair, err := credentials.LoadKeyPair(t.cert, t.key)
		if err != nil {
			return nil, err
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}

// loads returns the load configurations of a phase, one for each value size.
func (o *benchOptions) loads(fill bool, secure *tls.Config) (list []benchLoad) {
	share, _ := o.getShare()
	network := "tcp"
	switch {
	case strings.HasPrefix(o.address, "/"):
		network = "unix"
	case o.udp:
		network = "udp"
	}
	n := len(o.sizes)
	for i, size := range o.sizes {
		c := load.Config{
			Network: network, Address: o.address, TLS: secure,
			Connections: portion(o.connections, i, n), Workers: max(1, portion(o.threads, i, n)),
			Depth: o.depth, KeysPerGet: o.keysPerGet,
			Meta: o.protocol == "meta", Binary: o.protocol == "binary", RESP: o.protocol == "redis",
			SetShare: 1 - share, Zipf: o.zipf,
			KeyPrefix: "panda-bench:", KeyCount: portion(o.keys, i, n), ValueSize: size,
			Duration: o.duration, Rate: o.rate / float64(n),
			Latency: true, Seed: o.seed + uint64(i),
		}
		switch {
		case o.login.file == "":
		case c.RESP:
			c.Login = o.login.redis
		case c.Binary:
			c.Login = o.login.sasl
		default:
			c.Login = o.login.text
		}
		if n > 1 {
			c.KeyPrefix = fmt.Sprintf("panda-bench:%d:", size)
		}
		if o.requests > 0 {
			c.Requests, c.Duration = max(1, int64(portion(int(o.requests), i, n))), 0
		}
		if fill {
			c.SetShare, c.KeysPerGet, c.Sequential, c.Duration, c.Rate, c.Requests = 1, 1, true, 0, 0, int64(c.KeyCount)
		}
		list = append(list, benchLoad{c, size})
	}
	return list
}

// portion returns part i of a total that is split into n nearly equal parts.
func portion(total, i, n int) int { return (i+1)*total/n - i*total/n }

// run runs the benchmark and prints the result.
func (o *benchOptions) run(ctx context.Context, stdout, stderr io.Writer) int {
	secure, err := o.tls.config(o.address)
	if err != nil {
		fmt.Fprintf(stderr, "panda: bench: %v\n", err)
		return config.ExitFailure
	}
	result := o.newResult()
	if o.fill {
		if result.Fill, err = o.phase(ctx, stderr, "storing", o.loads(true, secure)); err == nil && result.Fill.Set.Stored == 0 {
			err = nothingStored(result.Fill.refusal)
		}
	}
	if err == nil {
		result.Run, err = o.phase(ctx, stderr, "measuring", o.loads(false, secure))
	}
	switch {
	case ctx.Err() != nil:
		fmt.Fprintln(stderr, "panda: bench interrupted: there is no result")
		return exitInterrupted
	case errors.Is(err, load.ErrConfig):
		fmt.Fprintf(stderr, "panda: bench: %v\n", err)
		return config.ExitUsage
	case err != nil:
		fmt.Fprintf(stderr, "panda: bench failed: %v%s\n", err, o.protocolHint(err))
		return config.ExitFailure
	}
	if o.json {
		err = json.NewEncoder(stdout).Encode(result)
	} else {
		err = result.page().Print(stdout, benchPageSize, false)
	}
	switch {
	case err != nil:
		fmt.Fprintf(stderr, "panda: bench: %v\n", err)
		return config.ExitFailure
	case result.refused():
		fmt.Fprintf(stderr, "panda: bench: the first refusal: %s\n", result.refusal())
		return exitPartly
	}
	return config.ExitOK
}
