package machine

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

// text formats the nonempty fields of Settings as one line.
func text(s Settings) string {
	var parts []string
	for _, p := range []struct {
		name  string
		value any
	}{
		{"hostname", s.Hostname}, {"card", s.Card}, {"ip", s.Addresses}, {"dhcp", s.DHCP}, {"gateway", s.Gateways}, {"route", s.Routes}, {"mtu", s.MTU},
		{"dns", s.DNS}, {"ntp", s.NTP},
		{"syslog", s.Syslog}, {"disk", s.Disk}, {"key", s.Keys}, {"set", s.Set}, {"config", s.Config},
	} {
		if v := fmt.Sprint(p.value); v != "" && v != "[]" && v != "0" && v != "false" {
			parts = append(parts, p.name+"="+v)
		}
	}
	return strings.Join(parts, "; ")
}

func check(t *testing.T, s Settings, err error, want, problem string) {
	t.Helper()
	if got := text(s); got != want {
		t.Errorf("have %s\nwant %s", got, want)
	}
	if (err == nil) != (problem == "") || err != nil && !strings.Contains(err.Error(), problem) {
		t.Errorf("error %v, want %q", err, problem)
	}
}

func TestLine(t *testing.T) {
	s, err := Line(`quiet panda.ip=10.0.0.5/24,2001:db8::5/64 panda.gateway=10.0.0.1 root=/dev/x panda.set=memory.limit=8GB panda.set=loops=2 "panda.key=ssh-ed25519 AAAA me"` + "\n")
	check(t, s, err, "ip=[10.0.0.5/24 2001:db8::5/64]; gateway=[10.0.0.1]; key=[ssh-ed25519 AAAA me]; set=[memory.limit=8GB loops=2]", "")
	s, err = Line("panda.ip=10.0.0.5 panda.dns=10.0.0.1 panda.else=1")
	check(t, s, err, "dns=[10.0.0.1]", `ip "10.0.0.5": expected an address with a prefix length`)
}

func TestFile(t *testing.T) {
	s, err := File("\ufeff# a comment\r\n\r\n HostName = cache1\r\nsyslog=10.0.0.9\nsyslog = [2001:db8::9]:1514\nkey = ssh-ed25519 AAAA me # home\ndisk=/dev/sdb\nntp=a, b:1\n")
	check(t, s, err, "hostname=cache1; ntp=[a b:1]; syslog=[2001:db8::9]:1514; disk=sdb; key=[ssh-ed25519 AAAA me # home]", "")
	s, err = File("ip\nhostname = x\nset = loops\n")
	check(t, s, err, "hostname=x", "line 1: ip: the value is missing\nline 3: set")
}

func TestComments(t *testing.T) {
	s, err := File("disk = sdb # data\nset = loops=2\t# two\nhostname = a#b\nroute = 10.1.2.3/16  via 10.0.0.1, 10.2.0.0/16 #two\n")
	check(t, s, err, "hostname=a#b; route=[{10.1.0.0/16 10.0.0.1} {10.2.0.0/16 invalid IP}]; disk=sdb; set=[loops=2]", "")
	s, err = File("ntp = 10.0.0.1   time servers; without, those that DHCP names\nmtu = 9000\n")
	check(t, s, err, "mtu=9000", "line 1: ntp \"10.0.0.1   time servers; without, those that DHCP names\": a value must be one word")
}

// TestShippedExamples removes the # from each example in the image's machine.conf.
func TestShippedExamples(t *testing.T) {
	shipped, err := os.ReadFile("../image/machine.conf")
	if err != nil {
		t.Fatal(err)
	}
	s, err := File(regexp.MustCompile(`(?m)^# ([a-z]+ = )`).ReplaceAllString(string(shipped), "$1"))
	s.Keys = nil // the rest of the line is the key's own comment
	check(t, s, err, "hostname=cache1; card=52:54:00:12:34:56; ip=[10.0.0.5/24]; gateway=[10.0.0.1]; route=[{10.1.0.0/16 10.0.0.2}]; mtu=9000; "+
		"dns=[10.0.0.1]; ntp=[10.0.0.1]; syslog=10.0.0.9:514; disk=nvme1n1; set=[memory.limit=8GB]", "")
}

// Each key of a network-config is either applied or reported.
func TestCloudNetworkLosesNothing(t *testing.T) {
	s, err := Cloud(CloudFiles{User: "#cloud-config\nrsyslog: {remotes: {a: 'daemon.* @@logs:1514'}}\n", Network: `network:
  version: 2
  renderer: networkd
  ethernets:
    eth0:
      dhcp4: yes
      dhcp6: false
      mtu: 1450
      addresses: [10.0.0.5/24]
      routes: [{to: 10.1.0.0/16, via: 10.0.0.2}, {to: 10.2.0.1, scope: link}]
  vlans:
    vlan7: {id: 7, link: eth0}
`})
	check(t, s, err, "card=eth0; ip=[10.0.0.5/24]; dhcp=true; route=[{10.1.0.0/16 10.0.0.2} {10.2.0.1/32 invalid IP}]; mtu=1450; syslog=tcp://logs:1514", "network-config: vlans is ignored")
	s, err = Cloud(CloudFiles{Network: `version: 1
config:
  - type: physical
    name: eth0
    mtu: 9000
    subnets:
      - type: dhcp
      - type: static
        address: 10.0.0.5
        netmask: 24
        routes: [{network: 0.0.0.0, netmask: 0.0.0.0, gateway: 10.0.0.1}, {network: 10.1.0.0, prefix: 16, gateway: 10.0.0.2}]
  - {type: route, destination: 10.3.0.0/16, gateway: 10.0.0.3}
`})
	check(t, s, err, "card=eth0; ip=[10.0.0.5/24]; dhcp=true; gateway=[10.0.0.1]; route=[{10.1.0.0/16 10.0.0.2} {10.3.0.0/16 10.0.0.3}]; mtu=9000", "")
}

// TestWindows parses files as Notepad and PowerShell save them.
func TestWindows(t *testing.T) {
	wide := "\xff\xfe"
	for _, c := range "hostname = a\r\nkey = k\r\n" {
		wide += string(c) + "\x00"
	}
	s, err := File(wide)
	check(t, s, err, "hostname=a; key=[k]", "")
	s, err = Cloud(CloudFiles{Meta: "\ufefflocal-hostname: a\r\n", User: "\ufeff#cloud-config\r\nssh_authorized_keys: [k]\r\n", Network: "\ufeffversion: 2\r\n"})
	check(t, s, err, "hostname=a; key=[k]", "")
}

func TestOver(t *testing.T) {
	above, err := File("hostname=a\nkey=k1\nset=x=1\nip=10.0.0.1/8")
	if err != nil {
		t.Fatal(err)
	}
	under, err := File("hostname=b\nkey=k2\nset=x=2\nip=10.0.0.2/8\ndns=10.0.0.3")
	check(t, above.Over(under), err, "hostname=a; ip=[10.0.0.1/8]; dns=[10.0.0.3]; key=[k2 k1]; set=[x=2 x=1]", "")
}

func TestCloud(t *testing.T) {
	s, err := Cloud(CloudFiles{
		Meta: "instance-id: i-1\nlocal-hostname: from-meta\npublic-keys:\n  - ssh-ed25519 AAAA meta\n",
		User: `#cloud-config
ssh_authorized_keys: [ssh-ed25519 AAAA user]
users:
  - default
  - {name: x, sudo: "ALL=(ALL) NOPASSWD:ALL", ssh_authorized_keys: [ssh-ed25519 AAAA x]}
ntp: {servers: [10.0.0.1]}
rsyslog: {remotes: {main: "*.* @10.0.0.9:514"}}
write_files:
  - {path: /etc/panda/panda.toml, content: "loops = 2"}
panda: ["set = memory.limit=1GB"]
`,
		Network: "version: 2\nethernets:\n  eth0:\n    addresses: [10.0.0.5/24]\n    routes: [{to: default, via: 10.0.0.1}]\n    nameservers: {addresses: [10.0.0.2]}\n",
	})
	check(t, s, err, "hostname=from-meta; card=eth0; ip=[10.0.0.5/24]; gateway=[10.0.0.1]; dns=[10.0.0.2]; ntp=[10.0.0.1]; syslog=10.0.0.9:514; "+
		"key=[ssh-ed25519 AAAA meta ssh-ed25519 AAAA user ssh-ed25519 AAAA x]; set=[memory.limit=1GB]; config=loops = 2", "")
	s, err = Cloud(CloudFiles{User: "#!/bin/sh\nrm -rf /\n", Network: `version: 1
config:
  - type: physical
    name: eth0
    mac_address: "52:54:00:12:34:56"
    subnets: [{type: static, address: 10.0.0.5, netmask: 255.255.255.0, gateway: 10.0.0.1}]
  - {type: nameserver, address: [10.0.0.2]}
`})
	check(t, s, err, "card=52:54:00:12:34:56; ip=[10.0.0.5/24]; gateway=[10.0.0.1]; dns=[10.0.0.2]", "only #cloud-config is supported")
}

// Version 4 of the YAML library refuses or misreads both files, so the image stays with version 3.
func TestCloudAcceptsLenientYAML(t *testing.T) {
	s, err := Cloud(CloudFiles{
		User:    "#cloud-config\nssh_authorized_keys: [ssh-ed25519 AAAA a]# no space before this comment\n",
		Network: "version: 2\nethernets:\n  enp1s0: {addresses: [10.0.0.5/24], nameservers: {addresses: [2001:db8::]}}\n",
	})
	check(t, s, err, "ip=[10.0.0.5/24]; dns=[2001:db8::]; key=[ssh-ed25519 AAAA a]", "")
}

// Supported keys are applied even if unsupported or invalid ones are present.
func TestCloudWithUnsupportedKeys(t *testing.T) {
	s, err := Cloud(CloudFiles{
		Meta:    "public-keys:\n  0: {openssh-key: ssh-ed25519 AAAA a}\n",
		User:    "#cloud-config\nrsyslog: [no map]\nssh_authorized_keys: [ssh-ed25519 AAAA b]\nwrite_files:\n  - {path: /etc/panda/panda.toml, encoding: b64, content: bG9vcHMgPSAy}\n",
		Network: "version: 2\nethernets:\n  enp1s0: {addresses: [10.0.0.5/24]}\n",
	})
	check(t, s, err, "ip=[10.0.0.5/24]; key=[ssh-ed25519 AAAA a ssh-ed25519 AAAA b]; config=loops = 2", "user-data: yaml: unmarshal errors")
}

// A user who would not be an administrator under cloud-init is not an administrator here either.
func TestCloudUsers(t *testing.T) {
	s, err := Cloud(CloudFiles{User: `#cloud-config
user: {name: admin, ssh_authorized_keys: [default]}
users:
  - {name: root, ssh_authorized_keys: [root]}
  - {name: a, sudo: ["ALL=(ALL) ALL"], ssh_authorized_keys: [a]}
  - {name: b, sudo: false, ssh_authorized_keys: [b]}
  - {name: c, ssh_authorized_keys: [c]}
  - {name: d, sudo: "ALL=(root) NOPASSWD: /usr/bin/systemctl restart nginx", ssh_authorized_keys: [d]}
  - {name: e, sudo: "ALL=(ALL:ALL) NOPASSWD:ALL", ssh_authorized_keys: [e]}
`})
	check(t, s, err, "key=[default root a e]", "the keys of b are ignored")
	s, err = Cloud(CloudFiles{User: "#cloud-config\nuser: {name: f, sudo: false, ssh_authorized_keys: [f]}\n"})
	check(t, s, err, "", "the keys of f are ignored")
}

func FuzzSettings(f *testing.F) {
	f.Add("panda.ip=1.2.3.4/5 \"panda.key=a b\"", "#cloud-config\npanda: [a]\n")
	f.Fuzz(func(t *testing.T, line, yaml string) {
		a, _ := Line(line) // no input may cause a panic
		b, _ := File(line)
		c, _ := Cloud(CloudFiles{Meta: yaml, User: "#cloud-config\n" + yaml, Network: yaml})
		_ = a.Over(b).Over(c)
	})
}
