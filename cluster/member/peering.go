package member

// Nodes that share a list of peers and a secret form a cluster without an operator. A node that is in no cluster asks
// every peer (POST /form). A member answers with a join token. Only the first peer creates a cluster, and only after all
// other peers have answered that they were never in one. A peer that is silent may be a member, so it is waited for.
//
// Both ends of that request prove the secret in the TLS handshake, with a key that is derived from it.

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/durable"
)

const (
	// peeringServerName selects the handshake with the derived key on the control port.
	peeringServerName = "panda-peering"

	// secretBytesMin makes it impractical to guess a random secret from the derived public key, which any host can see.
	secretBytesMin = 32

	// formedAt is the number of nodes with which a new cluster survives a failure, and need not wait for further peers.
	formedAt = 3

	// leftFile exists from the end of a membership to the start of the next. It keeps a removed node from joining again.
	leftFile = "left"
)

var (
	errOtherSecret = errors.New("it has a different cluster.secret_file")
	errHasLeft     = errors.New("this node has left a cluster, and enters one only by `panda cluster init` or `join`, or with an empty data folder")
	errHasKeys     = errors.New("this node has keys, which joining would discard; run `panda cluster join`, or empty its data folder")
)

// Peering holds the settings with which nodes form a cluster by themselves.
type Peering struct {
	Copies   int  // of a new cluster
	OneOwner bool // likewise

	MayFound func(context.Context) error // returns the reason why this node cannot create a cluster
	MayAdmit func() error                // returns the reason why no node should join yet

	peers []string
	tls   *tls.Config // for both ends
	isNew atomic.Bool // this process started outside a cluster
}

// NewPeering returns the Peering of the nodes with the given link addresses.
func NewPeering(peers []string, secret string) (*Peering, error) {
	if len(secret) < secretBytesMin {
		return nil, fmt.Errorf("the secret must have at least %d characters; `openssl rand -hex 32` makes one", secretBytesMin)
	}
	private := ed25519.NewKeyFromSeed(deriveSecret([]byte(secret), "panda peering"))
	public := private.Public().(ed25519.PublicKey)
	template := certificateTemplate(peeringServerName)
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return nil, err
	}
	return &Peering{peers: peers, tls: &tls.Config{
		MinVersion: tls.VersionTLS13, ServerName: peeringServerName, SessionTicketsDisabled: true,
		Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: private}},
		ClientAuth:   tls.RequireAnyClientCert, InsecureSkipVerify: true, // there is no authority; only the key counts
		VerifyConnection: func(s tls.ConnectionState) error {
			if len(s.PeerCertificates) == 0 || !public.Equal(s.PeerCertificates[0].PublicKey) {
				return errOtherSecret
			}
			return nil
		},
	}}, nil
}

// A peerAnswer is the reply to POST /form.
type peerAnswer struct {
	Address string   `json:"address"`
	Peers   []string `json:"peers"`
	Member  bool     `json:"member"`
	Token   string   `json:"token,omitempty"` // only if the request's parameter `token` has the sender's address
}

// controlTLS returns the configuration for a connection to the control port.
func (n *Node) controlTLS(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	if p := n.config.Peering; p != nil && hello.ServerName == peeringServerName {
		return p.tls, nil
	}
	return n.serverTLS(false)
}

func (c *control) serveForm(w http.ResponseWriter, r *http.Request) {
	if c.node.config.Peering == nil || r.TLS == nil || r.TLS.ServerName != peeringServerName {
		http.Error(w, "not a peer", http.StatusForbidden)
		return
	}
	writeResult(w, func() ([]byte, error) {
		a, err := c.node.answerPeer(r.Context(), r.URL.Query().Get("token"))
		if err != nil {
			return nil, err
		}
		return json.Marshal(a)
	})
}

// answerPeer includes a token if `joining` is the address of a node that wants one.
func (n *Node) answerPeer(ctx context.Context, joining string) (a peerAnswer, err error) {
	a = peerAnswer{Address: n.config.Address, Peers: n.config.Peering.peers, Member: n.Self() != 0}
	if !a.Member {
		n.membership.Lock() // a join may be under way
		defer n.membership.Unlock()
		if a.Member = n.Self() != 0; !a.Member && n.hasLeft() {
			err = errors.New("it has left a cluster")
		}
		return a, err
	}
	if joining == "" {
		return a, nil
	}
	if err = n.config.Peering.MayAdmit(); err == nil {
		// The voter checks this too, but a refused node keeps asking, and its unused tokens would displace the operator's.
		err = checkReplaceable(n.State(), joining, n.runningBeside(ctx, joining))
	}
	if err == nil {
		a.Token, err = n.Token(AsOwner(ctx))
	}
	return a, err
}

func (n *Node) hasLeft() bool {
	_, err := os.Stat(filepath.Join(n.config.Dir, leftFile))
	return !errors.Is(err, os.ErrNotExist)
}

func (n *Node) recordLeaving() error {
	if n.config.Peering == nil {
		return nil
	}
	return durable.WriteFile(filepath.Join(n.config.Dir, leftFile), nil, 0o600)
}

// askPeer sends POST /form to the node with a link address.
func (p *Peering) askPeer(ctx context.Context, address, query string) (a peerAnswer, err error) {
	ctx, cancel := context.WithTimeout(ctx, rpcTimeout)
	defer cancel()
	dialer := &tls.Dialer{NetDialer: &net.Dialer{Timeout: answerMax}, Config: p.tls}
	client := http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+controlAddress(address)+"/form"+query, nil)
	if err != nil {
		return a, err
	}
	reply, err := readReply(client.Do(r))
	if err == nil {
		err = json.Unmarshal(reply, &a)
	}
	var lookup *net.DNSError
	switch {
	case errors.As(err, &lookup): // its text changes with each attempt
		err = errors.New("the name does not resolve")
	case errors.Is(err, errOtherSecret):
		err = errOtherSecret
	case errors.Unwrap(err) != nil:
		err = errors.Unwrap(err)
	case err == nil && a.Address != address:
		err = fmt.Errorf("the node that answers has the cluster.listen %s", a.Address)
	case err == nil && !a.Member && !slices.Equal(a.Peers, p.peers):
		err = errors.New("it has a different cluster.peers")
	}
	if err != nil {
		return peerAnswer{}, fmt.Errorf("%s: %w", address, err)
	}
	return a, nil
}

// Form makes one attempt to join the peers' cluster, or to create it. It returns nil if the node is a member.
func (n *Node) Form(ctx context.Context) error {
	p := n.config.Peering
	if n.Self() != 0 {
		return nil
	} else if n.hasLeft() {
		return errHasLeft
	}
	p.isNew.Store(true)
	others := slices.DeleteFunc(slices.Clone(p.peers), func(address string) bool { return address == n.config.Address })
	answers, failures := make([]peerAnswer, len(others)), make([]error, len(others))
	var asked sync.WaitGroup
	for i, address := range others {
		asked.Go(func() { answers[i], failures[i] = p.askPeer(ctx, address, "") })
	}
	asked.Wait()
	if members := slices.DeleteFunc(answers, func(a peerAnswer) bool { return !a.Member }); len(members) > 0 {
		return n.joinPeers(ctx, members)
	}
	if err := errors.Join(failures...); err != nil {
		return fmt.Errorf("waiting for all of cluster.peers: %w", err)
	}
	if p.peers[0] != n.config.Address {
		return fmt.Errorf("waiting for %s to create the cluster", p.peers[0])
	}
	if err := p.MayFound(ctx); err != nil {
		return err
	}
	n.config.Log.Info("no peer is in a cluster, so this node creates one")
	return n.initCluster(p.Copies, p.OneOwner)
}

// joinPeers joins through the first member that admits this node.
func (n *Node) joinPeers(ctx context.Context, members []peerAnswer) (failures error) {
	if !n.config.Empty {
		return errHasKeys
	}
	if err := checkRoom(n.config.Dir); err != nil { // unused tokens would displace those of the operator
		return err
	}
	for _, m := range members {
		a, err := n.config.Peering.askPeer(ctx, m.Address, "?token="+url.QueryEscape(n.config.Address))
		if err == nil {
			err = n.join(ctx, joinRequest{Automatic: true}, m.Address, a.Token)
		}
		if err == nil {
			n.config.Log.Info("joined the cluster", "through", m.Address, "node", n.Self())
			return nil
		}
		failures = errors.Join(failures, err)
	}
	return fmt.Errorf("joining: %w", failures)
}

// CheckCaughtUp returns an error until this process has the replicas that the cluster assigns to it, and the cluster
// has its voters. Slots whose owner is down do not count. Only a cluster that is forming waits for peers, because a
// name that is added to the list later may belong to a node that does not exist yet.
func (n *Node) CheckCaughtUp() error {
	s, self := n.State(), n.Self()
	if m := s.Member(self); m == nil || m.Generation != n.Generation() || m.Down || s.Table == nil || s.Target == nil {
		return errors.New("the voters have not recorded this node's start yet")
	}
	if p := n.config.Peering; p != nil && p.isNew.Load() && int(s.Last) < min(len(p.peers), formedAt) {
		return errors.New("not all of cluster.peers have joined yet")
	}
	if !slices.Contains(s.Voters, self) && len(slices.DeleteFunc(slices.Clone(s.Voters), func(id route.NodeID) bool { return s.Member(id) == nil })) < voterCount(len(s.Members)) {
		return errors.New("the cluster is choosing its voters")
	}
	for slot := range uint16(route.Slots) {
		if owner := s.Member(s.Table.Owner(slot)); s.Target.Has(slot, self) && !s.Table.Has(slot, self) && owner != nil && !owner.Down {
			return errors.New("this node is copying its keys")
		}
	}
	if s.MySQL != nil && slices.ContainsFunc(s.MySQL.Shards, func(shard topology.Shard) bool {
		return slices.Contains(shard.Target, self) && !slices.Contains(shard.Voters, self)
	}) {
		return errors.New("this node is copying its tables")
	}
	return nil
}
