package redissentinel

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
)

var jobsFlag = flag.String("jobs", "", "numbers of jobs for TestNoJobIsLost, such as rq=5000,celery=20000")

// recoveryMax is how long the libraries may take to recover the jobs that a lost connection has left in their internal
// lists.
const recoveryMax = 6 * time.Minute

// A queue is a running job queue.
type queue struct {
	name, dir string
	jobs      int // total number of jobs
	wanted    int // number of jobs requested so far
}

func (c *cluster) startQueues(jobs int) (queues []*queue) {
	for _, name := range []string{"sidekiq", "celery", "rq", "bullmq"} {
		q := &queue{name: name, dir: c.startApp(name), jobs: jobs}
		if _, number, ok := strings.Cut(*jobsFlag, name+"="); ok {
			fmt.Sscanf(number, "%d", &q.jobs)
		}
		queues = append(queues, q)
	}
	return queues
}

// The method `want` raises the number of jobs that the application is to enqueue.
func (q *queue) want(t *testing.T, jobs int) {
	q.wanted = max(q.wanted, jobs)
	if err := os.Truncate(filepath.Join(q.dir, "wanted"), int64(q.wanted)); err != nil {
		t.Fatal(err)
	}
}

func (q *queue) read(name string) []byte {
	text, _ := os.ReadFile(filepath.Join(q.dir, name)) // missing before the first job
	return text
}

func (q *queue) count(name string) int { return bytes.Count(q.read(name), []byte("\n")) }

// The method `missing` returns the acknowledged jobs that have not run, and how many runs were repetitions.
func (q *queue) missing() (jobs []string, repeated int) {
	sent, done := strings.Fields(string(q.read("sent"))), map[string]bool{}
	for _, job := range strings.Fields(string(q.read("done"))) {
		if done[job] {
			repeated++
		}
		done[job] = true
	}
	return slices.DeleteFunc(sent, func(job string) bool { return done[job] }), repeated
}

// awaitWork waits until each queue has enqueued all jobs requested so far, and its workers have run a further job.
func awaitWork(t *testing.T, queues []*queue) {
	t.Helper()
	var before []int
	for _, q := range queues {
		before = append(before, q.count("done"))
		q.want(t, q.wanted+5)
	}
	for i, q := range queues {
		// A round has thousands of jobs, which take minutes on a busy machine. So the limit applies to each 100 jobs.
		for sent := q.count("sent"); sent < q.wanted; sent = q.count("sent") {
			goal := min(sent+100, q.wanted)
			testenv.Await(t, fmt.Sprintf("%s to enqueue the jobs %d to %d", q.name, sent+1, goal), func() bool { return q.count("sent") >= goal })
		}
		testenv.Await(t, q.name+" to run a job", func() bool { return q.count("done") > before[i] })
	}
}

// bullMQStates lists the jobs that BullMQ still has, as "number: state reason". A job that is absent was lost by the server.
const bullMQStates = `local found = {}
for _, key in ipairs(redis.call('KEYS', 'bull:jobs:*[0-9]')) do
	local id, state = key:match('%d+$'), 'in no list'
	for _, name in ipairs{'wait', 'active'} do if redis.call('LPOS', 'bull:jobs:' .. name, id) then state = name end end
	for _, name in ipairs{'failed', 'delayed'} do if redis.call('ZSCORE', 'bull:jobs:' .. name, id) then state = name end end
	local job = redis.call('HMGET', key, 'data', 'failedReason')
	found[#found + 1] = tostring(job[1]) .. ': ' .. state .. ' ' .. (job[2] or '')
end
return table.concat(found, ', ')`

func (c *cluster) awaitAllJobs(queues []*queue) {
	t := c.t
	t.Helper()
	awaitWork(t, queues)
	for _, q := range queues {
		missing, repeated := q.missing()
		for end := time.Now().Add(recoveryMax); len(missing) > 0 && time.Now().Before(end); {
			mysqlcluster.Rest(2 * time.Second)
			left := len(missing)
			if missing, repeated = q.missing(); len(missing) < left {
				end = time.Now().Add(recoveryMax)
			}
		}
		t.Logf("%s: %d jobs acknowledged, %d missing, %d runs repeated", q.name, q.count("sent"), len(missing), repeated)
		if n := q.count("stalled"); n > 0 {
			t.Logf("%s: %d jobs ran after they had stalled more than once", q.name, n)
		}
		dropped := strings.Fields(string(q.read("dropped")))
		if len(dropped) > 0 {
			t.Logf("%s: workers received the jobs %v and then dropped them; these did not run: %v", q.name, dropped, missing)
		}
		if missing = slices.DeleteFunc(missing, func(job string) bool { return slices.Contains(dropped, job) }); len(missing) > 0 {
			t.Errorf("%s has not run %.200s", q.name, fmt.Sprint(missing))
		}
		if q.name == "bullmq" && len(missing) > 0 {
			t.Logf("the server has these jobs of BullMQ, and has lost any others: %.2000s", c.connect(c.awaitWhole()).Value("eval", bullMQStates, "0").Text)
		}
	}
}

// A fault lasts until its function returns. Partitions are healed afterwards.
type fault struct {
	name string
	run  func(c *cluster, owner, replica *mysqlcluster.Node)
}

// outage is longer than the timeouts of most clients, and longer than it takes to detect a silent node.
const outage = 6 * time.Second

var faults = []fault{
	{"kill the owner", func(c *cluster, owner, _ *mysqlcluster.Node) { owner.Kill(); c.awaitFailover(owner); owner.Start() }},
	{"pause the owner", func(c *cluster, owner, _ *mysqlcluster.Node) { owner.Pause(); c.awaitFailover(owner); owner.Resume() }},
	{"cut the owner off from its replicas", func(c *cluster, owner, _ *mysqlcluster.Node) { c.Isolate(owner); c.awaitFailover(owner) }},
	{"kill a replica", func(_ *cluster, _, replica *mysqlcluster.Node) { replica.Kill(); replica.Start() }},
	{"cut the owner off from one replica, and kill it", func(c *cluster, owner, replica *mysqlcluster.Node) {
		c.separate(owner.Number, replica.Number)
		mysqlcluster.Rest(200 * time.Millisecond)
		owner.Kill()
		c.awaitFailover(owner)
		c.Heal()
		owner.Start()
	}},
	{"pause a replica", func(_ *cluster, _, replica *mysqlcluster.Node) {
		replica.Pause()
		mysqlcluster.Rest(outage)
		replica.Resume()
	}},
	{"cut the owner off from everything", func(c *cluster, owner, _ *mysqlcluster.Node) {
		c.Isolate(owner)
		c.separate(owner.Number, appHost)
		c.awaitFailover(owner)
	}},
	{"restart the owner at once", func(_ *cluster, owner, _ *mysqlcluster.Node) { owner.Kill(); owner.Start() }},
	{"cut the owner off from the clients", func(c *cluster, owner, _ *mysqlcluster.Node) {
		c.separate(owner.Number, appHost)
		mysqlcluster.Rest(outage)
	}},
	{"pause the owner for a moment", func(_ *cluster, owner, _ *mysqlcluster.Node) {
		owner.Pause()
		mysqlcluster.Rest(2 * time.Second)
		owner.Resume()
	}},
}

// The four libraries use one cluster through Sentinel's protocol. Each fault begins while all of them are busy.
func TestNoJobIsLost(t *testing.T) {
	c := startCluster(t, true)
	queues, rounds := c.startQueues(testenv.Scale(1, 100_000)), testenv.Scale(1, 50)
	random, failovers := rand.New(rand.NewPCG(testenv.Seed(t), 0)), 0

	for round := range rounds {
		awaitWork(t, queues)
		for _, q := range queues {
			q.want(t, q.jobs*(round+1)/rounds)
		}
		mysqlcluster.Rest(time.Duration(200+random.IntN(500)) * time.Millisecond)
		f, before := faults[round%len(faults)], c.awaitWhole()
		t.Logf("%s: %s (node %d)", time.Now().Format(time.TimeOnly), f.name, before.Number)
		f.run(c, before, c.Others(before)[random.IntN(2)])
		c.Heal()
		if c.awaitWhole() != before {
			failovers++
		}
	}
	c.awaitAllJobs(queues)
	t.Logf("%d faults, %d failovers", rounds, failovers)
}

// The libraries are connected to a node that stays up, and that node forwards their connections to the owner.
func TestJobsThroughAnotherNode(t *testing.T) {
	c := startCluster(t, true)
	c.env = append(c.env, "SERVER="+c.Nodes[2].Address(redisPort))
	queues := c.startQueues(1000)
	awaitWork(t, queues)
	for _, q := range queues {
		q.want(t, q.jobs)
	}
	mysqlcluster.Rest(200 * time.Millisecond)
	c.Nodes[0].Kill()
	c.awaitAllJobs(queues)
}

// The next owner has missed both a pop and its delivery record, and must get both from the other replica.
func TestPopThatOneReplicaMissed(t *testing.T) {
	for missed := 1; missed <= 2; missed++ {
		c := startCluster(t, false)
		owner := c.Nodes[0]
		worker := c.connect(owner)
		worker.Call("rpush", "mail", "job")
		c.separate(owner.Number, c.Nodes[missed].Number)
		worker.Send("brpop", "mail", "0")
		mysqlcluster.Rest(200 * time.Millisecond)
		owner.Kill()
		client := c.connect(c.awaitFailover(owner))
		testenv.Await(t, "the job", func() bool { return string(client.Call("llen", "mail")) == ":1\r\n" })
	}
}

// If the worker's host acknowledges no data, the job returns to its queue, even though the reply has been sent.
func TestJobOfSilentWorker(t *testing.T) {
	for node, name := range []string{"on the owner", "on another node"} {
		t.Run(name, func(t *testing.T) { silenceWorker(t, node, false) })
		t.Run(name+", and the worker gives up", func(t *testing.T) { silenceWorker(t, node, true) })
	}
}

// silenceWorker disconnects a worker from the network before its reply arrives. If givesUp is set, the worker closes
// its connection, so its host answers with a reset when the network is back.
func silenceWorker(t *testing.T, node int, givesUp bool) {
	c := startCluster(t, false)
	owner, through := c.Nodes[0], c.Nodes[node].Number
	worker := c.Command(appHost, "bash", "-c", `exec 3<>/dev/tcp/$0/6379; printf 'brpop mail 0\r\n' >&3; read -r <&3`, c.IP(through))
	if err := worker.Start(); err != nil {
		t.Fatal(err)
	}
	defer worker.Wait()
	defer worker.Process.Kill()
	client := c.connect(owner)
	testenv.Await(t, "the worker", func() bool { return bytes.Contains(client.Call("info", "clients"), []byte("blocked_clients:1")) })
	c.separate(through, appHost)
	client.Call("rpush", "mail", "job")
	if givesUp {
		worker.Process.Kill()
		mysqlcluster.Rest(2 * time.Second)
		c.Heal()
	}
	testenv.Await(t, "the job", func() bool { return string(client.Call("llen", "mail")) == ":1\r\n" })
}

// A worker sends its request during a partition, and then closes its connection. Its kernel delivers the request after
// the partition has healed.
func TestRequestThatOutlastsItsWorker(t *testing.T) {
	c := startCluster(t, false)
	owner := c.Nodes[0]
	client := c.connect(owner)
	client.Call("rpush", "mail", "job")
	worker := c.Command(appHost, "bash", "-c", `exec 3<>/dev/tcp/$0/6379; printf 'set ready 1\r\n' >&3; read -r <&3; read -r; printf 'brpop mail 0\r\n' >&3; sleep 1`, c.IP(owner.Number))
	proceed, err := worker.StdinPipe()
	if err == nil {
		err = worker.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the worker", func() bool { return string(client.Call("del", "ready")) == ":1\r\n" })
	c.separate(owner.Number, appHost)
	proceed.Close()
	worker.Wait()
	c.Heal()
	testenv.Await(t, "the request", func() bool { return bytes.Contains(client.Call("info", "commandstats"), []byte("cmdstat_brpop")) })
	if got := client.Call("blpop", "mail", "5"); !bytes.Contains(got, []byte("job")) {
		t.Errorf("the job is lost: %q", got)
	}
}
