package container

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v3"
)

var secrets = map[string]string{"cluster": strings.Repeat("0123", 16) + "\n", "memcache": "app:m\n", "mysql": password + "\n", "redis": "r\n"}

// A deployment is what a Compose file or a manifest says about its nodes.
type deployment struct {
	nodes   []spec
	names   []string // in DNS
	volume  string   // the mount point of each node's data
	isLive  func(*container) bool
	isReady func(*container) bool
}

func readCompose(t *testing.T) *deployment {
	var file struct {
		Services map[string]struct {
			Hostname                  string
			ReadOnly                  bool `yaml:"read_only"`
			Command, Volumes, Secrets []string
			Environment               map[string]string
		}
		Secrets map[string]struct{ File string }
	}
	check(t, yaml.Unmarshal(output(t, "cat", "compose.yaml"), &file))
	d := &deployment{
		isLive: func(c *container) bool {
			out, err := c.healthcheck()
			return err == nil || strings.HasPrefix(out, "panda:") && !strings.Contains(out, "no server answers")
		},
		isReady: func(c *container) bool { _, err := c.healthcheck(); return err == nil },
	}
	secrets := folder(t, secrets)
	for i := range len(file.Services) {
		name := fmt.Sprint("panda-", i)
		service := file.Services[name]
		s := spec{Hostname: service.Hostname, Args: service.Command, Writable: !service.ReadOnly, Mounts: map[string]string{}}
		for name, value := range service.Environment {
			s.Env = append(s.Env, name+"="+value)
		}
		for _, secret := range service.Secrets {
			s.Mounts["/run/secrets/"+secret] = filepath.Join(secrets, filepath.Base(file.Secrets[secret].File))
		}
		for _, v := range service.Volumes {
			if parts := strings.Split(v, ":"); parts[0] == name {
				d.volume = parts[1]
			} else {
				s.Mounts[parts[1]] = folder(t, map[string]string{"f": string(output(t, "cat", parts[0]))}) + "/f"
			}
		}
		d.nodes, d.names = append(d.nodes, s), append(d.names, name)
	}
	return d
}

type httpProbe struct {
	Get struct{ Path, Port string } `yaml:"httpGet"`
}

type podContainer struct {
	Args []string
	Env  []struct {
		Name, Value string
		From        map[string]map[string]string `yaml:"valueFrom"`
	}
	Ports []struct {
		Name string
		Port int `yaml:"containerPort"`
	}
	Startup   httpProbe      `yaml:"startupProbe"`
	Liveness  httpProbe      `yaml:"livenessProbe"`
	Readiness httpProbe      `yaml:"readinessProbe"`
	Security  map[string]any `yaml:"securityContext"`
	Mounts    []struct {
		Name string
		Path string `yaml:"mountPath"`
	} `yaml:"volumeMounts"`
}

func (p *podContainer) passes(c *container, probe httpProbe) bool {
	for _, port := range p.Ports {
		if port.Name == probe.Get.Port {
			return c.get(port.Port, probe.Get.Path) == 200
		}
	}
	return false
}

// A resource has the fields of all kinds in the manifest.
type resource struct {
	Kind     string
	Metadata struct{ Name string }
	Data     map[string]string
	Spec     struct {
		Publishes bool   `yaml:"publishNotReadyAddresses"`
		Policy    string `yaml:"podManagementPolicy"`
		Service   string `yaml:"serviceName"`
		Replicas  int
		Claims    []resource `yaml:"volumeClaimTemplates"`
		Template  struct {
			Spec struct {
				Security   map[string]any `yaml:"securityContext"`
				Containers []podContainer
				Volumes    []struct {
					Name      string
					ConfigMap struct{ Name string } `yaml:"configMap"`
				}
			}
		}
	}
}

func readKubernetes(t *testing.T) *deployment {
	resources := map[string]resource{}
	for in := yaml.NewDecoder(strings.NewReader(string(output(t, "cat", "kubernetes.yaml")))); ; {
		var r resource
		err := in.Decode(&r)
		if errors.Is(err, io.EOF) {
			break
		}
		check(t, err)
		resources[r.Kind+"/"+r.Metadata.Name] = r
	}
	set := resources["StatefulSet/panda"].Spec
	if !resources["Service/"+set.Service].Spec.Publishes || set.Policy != "Parallel" {
		t.Fatal("the nodes must start and resolve before they are ready")
	}
	pod := set.Template.Spec
	p := &pod.Containers[0]
	d := &deployment{
		isLive:  func(c *container) bool { return p.passes(c, p.Startup) && p.passes(c, p.Liveness) },
		isReady: func(c *container) bool { return p.passes(c, p.Readiness) },
	}
	volumes := map[string]string{}
	for _, v := range pod.Volumes {
		if volumes[v.Name] = folder(t, secrets); v.ConfigMap.Name != "" {
			volumes[v.Name] = folder(t, resources["ConfigMap/"+v.ConfigMap.Name].Data)
		}
	}
	for i := range set.Replicas {
		s := spec{Hostname: fmt.Sprint("panda-", i), User: pod.Security["runAsUser"].(int), Writable: p.Security["readOnlyRootFilesystem"] != true, Mounts: map[string]string{}}
		var references []string
		for _, e := range p.Env {
			if e.From["fieldRef"]["fieldPath"] == "metadata.name" {
				e.Value = s.Hostname
			}
			s.Env, references = append(s.Env, e.Name+"="+e.Value), append(references, "$("+e.Name+")", e.Value)
		}
		for _, arg := range p.Args {
			s.Args = append(s.Args, strings.NewReplacer(references...).Replace(arg))
		}
		for _, m := range p.Mounts {
			if m.Name == set.Claims[0].Metadata.Name {
				d.volume = m.Path
			} else {
				s.Mounts[m.Path] = volumes[m.Name]
			}
		}
		d.nodes, d.names = append(d.nodes, s), append(d.names, s.Hostname+"."+set.Service)
	}
	return d
}

// A cluster runs a deployment. All nodes share one hosts file in place of DNS.
type cluster struct {
	*deployment
	t       *testing.T
	image   *image
	hosts   string
	running []*container
	written int
}

func newCluster(t *testing.T, read func(*testing.T) *deployment) *cluster {
	c := &cluster{t: t, image: unpack(t), deployment: read(t), hosts: folder(t, map[string]string{"hosts": ""}) + "/hosts"}
	c.running = make([]*container, len(c.nodes))
	for i, s := range c.nodes {
		s.Mounts["/etc/hosts"] = c.hosts
		c.replaceVolume(i)
	}
	return c
}

func (c *cluster) replaceVolume(i int) { c.nodes[i].Mounts[c.volume] = volume(c.t) }

// start starts nodes with new IP addresses, which their names do not have yet.
func (c *cluster) start(nodes ...int) {
	for _, i := range nodes {
		c.running[i] = c.image.run(c.t, c.nodes[i])
	}
	for _, i := range nodes {
		c.running[i].await("liveness", func() bool { return c.isLive(c.running[i]) })
	}
}

// publish updates DNS.
func (c *cluster) publish() {
	text := "127.0.0.1 localhost\n"
	for i, node := range c.running {
		if node != nil {
			text += node.ip() + " " + c.names[i] + "\n"
		}
	}
	check(c.t, os.WriteFile(c.hosts, []byte(text), 0o644))
}

// awaitOne waits until all nodes are ready, and returns the name of their cluster.
func (c *cluster) awaitOne() (name string) {
	c.t.Helper()
	for i, node := range c.running {
		node.await("readiness", func() bool { return c.isReady(node) })
		var status struct {
			Cluster string
			Nodes   []any
		}
		out, _ := node.exec("panda", "cluster", "status", "--json")
		if err := json.Unmarshal([]byte(out), &status); err != nil || len(status.Nodes) != len(c.nodes) || i > 0 && status.Cluster != name {
			c.t.Fatalf("%s is not in cluster %s: %s", node.Hostname, name, out)
		}
		name = status.Cluster
	}
	return name
}

// exchange writes through one node, and reads everything that was ever written through the next.
func (c *cluster) exchange(from int) {
	t, writer, reader := c.t, c.running[from], c.running[(from+1)%len(c.running)]
	t.Helper()
	const login, batch = "set auth 0 0 5\napp m\n", 8 // enough keys for every owner
	equal(t, writer.sql("root", password, "CREATE DATABASE IF NOT EXISTS shop", "CREATE TABLE IF NOT EXISTS shop.t (n INT PRIMARY KEY)"), "")
	for range batch {
		c.written++
		equal(t, writer.talk(11211, fmt.Sprintf(login+"set m%d 0 0 1\nv", c.written), 2), "STORED STORED")
		equal(t, writer.talk(6379, fmt.Sprintf("AUTH r\nSET r%d v", c.written), 2), "+OK +OK")
		equal(t, writer.sql("root", password, fmt.Sprintf("INSERT shop.t VALUES (%d)", c.written)), "")
	}
	for n := 1; n <= c.written; n++ {
		equal(t, reader.talk(11211, fmt.Sprintf(login+"mg m%d", n), 2), "STORED HD")
		equal(t, reader.talk(6379, fmt.Sprintf("AUTH r\nEXISTS r%d", n), 2), "+OK :1")
	}
	equal(t, reader.sql("root", password, "SELECT COUNT(*), LEFT(VERSION(), 3) FROM shop.t"), fmt.Sprint(c.written, " 8.4"))
}

// staysOut checks that a node without a cluster accepts nothing.
func (c *cluster) staysOut(i int) {
	c.t.Helper()
	node := c.running[i].awaitLog("waiting for all of cluster.peers")
	equal(c.t, c.isReady(node), false)
	contains(c.t, node.talk(6379, "AUTH r\nSET k v", 2), "NOREPLICAS")
	contains(c.t, node.sql("root", password), "has not joined")
}

func TestCompose(t *testing.T) {
	c := newCluster(t, readCompose)
	c.start(0, 1)
	c.publish()
	c.staysOut(0)
	c.start(2)
	c.publish()
	name := c.awaitOne()
	c.exchange(0)
	contains(t, c.running[1].talk(6379, "GET r1", 1), "NOAUTH")
	contains(t, c.running[1].talk(11211, "get m1", 1), "unauthenticated")

	t.Log("all nodes stop, and return with each other's addresses")
	for i, node := range c.running {
		node.process.Signal(syscall.SIGTERM)
		c.nodes[(i+1)%3].address = node.address
	}
	for _, node := range c.running {
		equal(t, node.wait(), 0)
	}
	c.start(2, 1, 0)
	c.publish()
	equal(t, c.awaitOne(), name)
	c.exchange(1)
}

func TestOneOwner(t *testing.T) {
	c := newCluster(t, readCompose)
	for i := range c.nodes {
		c.nodes[i].Args = append(c.nodes[i].Args, "--set=cluster.one_owner=true")
	}
	c.start(1, 0, 2)
	c.publish()
	c.awaitOne()
	c.exchange(1)
	equal(t, c.running[2].talk(6379, "AUTH r\nRENAME r1 other", 2), "+OK +OK")
}

func TestPeerWithTablesWaitsForTheOperator(t *testing.T) {
	c := newCluster(t, readCompose)
	alone := c.image.run(t, spec{Args: words("serve --data /var/lib/panda/data --mysql --mysql-listen *"), Env: words("MYSQL_ROOT_PASSWORD=x PANDA_MYSQL_VERSION=8.4"),
		Mounts: map[string]string{c.volume: c.nodes[1].Mounts[c.volume], "/etc/panda/panda.toml": folder(t, map[string]string{"f": ""}) + "/f"}}).awaitHealth()
	equal(t, alone.sql("root", "x", "CREATE DATABASE own", "CREATE TABLE own.t (n INT)"), "")
	alone.stop(syscall.SIGTERM)

	c.start(0, 1, 2)
	c.publish()
	node := c.running[1].awaitLog("has its own MySQL tables")
	equal(t, c.isReady(node), false)
	if out, err := node.exec("panda", "cluster", "enable-mysql"); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	c.awaitOne()
	c.exchange(1)
}

func TestKubernetes(t *testing.T) {
	c := newCluster(t, readKubernetes)
	c.start(2, 1, 0)
	c.running[2].awaitLog("waiting until cluster.listen resolves")
	c.publish()
	name := c.awaitOne()
	c.exchange(2)

	t.Log("a node is killed, and returns with another address")
	c.running[1].stop(syscall.SIGKILL)
	c.start(1)
	c.publish()
	equal(t, c.awaitOne(), name)
	c.exchange(1)

	t.Log("the first node loses its volume while the others run")
	equal(t, c.running[0].stop(syscall.SIGTERM), 0)
	c.replaceVolume(0)
	c.start(0)
	c.publish()
	equal(t, c.awaitOne(), name)
	c.exchange(0)

	t.Log("all nodes stop, and the first returns alone, with an empty volume")
	for _, node := range c.running {
		node.process.Signal(syscall.SIGKILL)
	}
	for _, node := range c.running {
		node.wait()
	}
	c.replaceVolume(0)
	c.start(0)
	c.publish()
	c.staysOut(0)
	c.start(1, 2)
	c.publish()
	equal(t, c.awaitOne(), name)
	c.exchange(2)
}

// roll restarts the nodes gracefully like a StatefulSet's update: it waits only for each node's own readiness.
func (c *cluster) roll() {
	for i, node := range slices.Backward(c.running) {
		equal(c.t, node.stop(syscall.SIGTERM), 0)
		c.start(i)
		c.publish()
		c.running[i].await("readiness", func() bool { return c.isReady(c.running[i]) })
		c.exchange(i)
	}
}

func formKubernetes(t *testing.T) (c *cluster, name string) {
	c = newCluster(t, readKubernetes)
	c.start(0, 1, 2)
	c.publish()
	name = c.awaitOne()
	c.exchange(0)
	return c, name
}

func TestRollingRestart(t *testing.T) {
	c, name := formKubernetes(t)
	c.roll()
	equal(t, c.awaitOne(), name)
}

func TestFourthNode(t *testing.T) {
	c, name := formKubernetes(t)
	t.Log("the members restart with a fourth name in cluster.peers, before that node exists")
	c.names = append(c.names, strings.Replace(c.names[2], "panda-2", "panda-3", 1))
	for i := range c.nodes {
		c.nodes[i].Args = append(c.nodes[i].Args, "--set=cluster.peers="+strings.Join(c.names, ":21211,")+":21211")
	}
	c.roll()

	fourth := c.nodes[2]
	fourth.Hostname, fourth.Mounts = "panda-3", maps.Clone(fourth.Mounts)
	fourth.Args = words(strings.Replace(strings.Join(fourth.Args, " "), "=panda-2", "=panda-3", 1))
	c.nodes, c.running = append(c.nodes, fourth), append(c.running, nil)
	c.replaceVolume(3)
	c.start(3)
	c.publish()
	c.running[3].await("readiness", func() bool { return c.isReady(c.running[3]) })
	equal(t, c.awaitOne(), name)
	c.exchange(3)
	c.exchange(2)
}

func TestWrongVolumeGivesUpNoData(t *testing.T) {
	c, name := formKubernetes(t)
	t.Log("the last node dies with the only current copy of some keys, and returns without its volume")
	equal(t, c.running[1].stop(syscall.SIGTERM), 0)
	c.running[2].stop(syscall.SIGKILL)
	own := c.nodes[2].Mounts[c.volume]
	c.replaceVolume(2)
	c.start(1, 2)
	c.publish()
	c.running[1].await("the second node's return", func() bool { return c.running[1].sql("root", password, "INSERT IGNORE shop.t VALUES (1)") == "" })
	c.running[2].awaitLog("no running node has a current copy")
	equal(t, c.isReady(c.running[2]), false)

	equal(t, c.running[2].stop(syscall.SIGTERM), 0)
	c.nodes[2].Mounts[c.volume] = own
	c.start(2)
	c.publish()
	equal(t, c.awaitOne(), name)
	c.exchange(2)
}
