package member

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// Init creates a cluster with this node as its first member.
func (n *Node) Init(copies int) error { return n.initCluster(copies, false) }

// InitOneOwner is like Init, but one node owns all slots.
func (n *Node) InitOneOwner(copies int) error { return n.initCluster(copies, true) }

func (n *Node) initCluster(copies int, oneOwner bool) error {
	n.membership.Lock()
	defer n.membership.Unlock()
	if n.Self() != 0 {
		return ErrMember
	}
	if check := n.config.CheckKeys; check != nil {
		if err := check(oneOwner); err != nil {
			return err
		}
	}
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	ca, caKey, err := newAuthority()
	if err != nil {
		return err
	}
	key, name := make([]byte, 32), make([]byte, 9)
	rand.Read(key)
	rand.Read(name)
	first := &topology.State{
		Cluster: base64.RawURLEncoding.EncodeToString(name), Copies: copies, Last: 1, Keys: [][]byte{key},
		Secure: n.config.Secure, CA: ca, CAKey: caKey,
	}
	if oneOwner {
		first.OneOwner, first.Databases = true, n.config.Databases()
	}
	m := n.describe()
	m.ID = 1
	first.Members = []topology.Member{m}
	first.Rebalance()
	self := &identity{ID: 1, Cluster: first.Cluster, Secure: n.config.Secure, CA: ca}
	if err := self.certify(public, private, ca, caKey); err != nil {
		return err
	}
	return n.enter(self, first, nil)
}

func (i *identity) certify(public ed25519.PublicKey, private ed25519.PrivateKey, ca, caKey []byte) (err error) {
	if i.Certificate, err = certify(i.ID, public, ca, caKey); err != nil {
		return err
	}
	i.Key, err = x509.MarshalPKCS8PrivateKey(private)
	return err
}

// enter starts a membership and records it on disk. It removes the files of any earlier membership. After an error the
// node is standalone.
func (n *Node) enter(self *identity, first, known *topology.State) error {
	if err := removeMembership(n.config.Dir); err != nil {
		return err
	}
	for ; n.formerLast > 0 && n.config.Left != nil; n.formerLast-- { // links are kept by node ID, which every cluster counts from 1
		n.config.Left(n.formerLast)
	}
	if known != nil { // a node that is killed now has no Raft log yet, and could not find its cluster again
		if err := writeState(n.config.Dir, known); err != nil {
			return err
		}
	}
	self.starts = startList{n.generation}
	err := n.start(self, first, known)
	if err == nil {
		err = n.recordStart(self)
	}
	if err != nil {
		if known != nil {
			err = fmt.Errorf("%w; the join had already discarded this node's keys", err)
		}
		return errors.Join(err, n.resetMembership())
	}
	os.Remove(filepath.Join(n.config.Dir, leftFile)) // usually missing, and without effect on a member
	return nil
}

// checkRoom writes and removes a file as large as the files of a new membership. A full or read-only disk must stop a
// join before the admission, which uses up a node ID, starts a rebalance and makes this node discard its keys.
func checkRoom(dir string) error {
	const membershipBytes = 256 << 10
	name := filepath.Join(dir, "room.tmp") // a fixed name, so that a repeated error is logged only once
	defer os.Remove(name)
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err == nil {
		_, err = f.Write(make([]byte, membershipBytes))
		err = errors.Join(err, f.Sync(), f.Close()) // a thin volume reports that it is full only at the sync
	}
	if err != nil {
		return fmt.Errorf("cannot store a membership: %w", err)
	}
	return nil
}

// A joinRequest is what a node sends to join; a joinResponse is the answer.
type joinRequest struct {
	Secret []byte          `json:"secret"`
	Public []byte          `json:"public"`
	Secure bool            `json:"secure"`
	Member topology.Member `json:"member"`
	For    route.NodeID    `json:"for,omitempty"` // the dead member that the new node replaces
	Format int             `json:"format,omitempty"`
	// Entries is the node's entryFormat.
	Entries int `json:"entries,omitempty"`
	// Automatic means that no operator has asked for the join, so it must not give up any data.
	Automatic bool `json:"automatic,omitempty"`
	// Swapped means that SWAPDB has moved the node's Redis database 0. Only a cluster with one owner resets that.
	Swapped bool `json:"swapped,omitempty"`
}

type joinResponse struct {
	ID          route.NodeID `json:"id"`
	Certificate []byte       `json:"certificate"`
	State       []byte       `json:"state"`
}

// Join joins a cluster through the member with the given link address.
func (n *Node) Join(ctx context.Context, address, token string) error {
	return n.Replace(ctx, 0, address, token)
}

// Replace joins a cluster in place of a dead member.
func (n *Node) Replace(ctx context.Context, dead route.NodeID, address, token string) error {
	return n.join(ctx, joinRequest{For: dead}, address, token)
}

// join completes a request with this node's description, and sends it.
func (n *Node) join(ctx context.Context, r joinRequest, address, token string) error {
	n.membership.Lock()
	defer n.membership.Unlock()
	if n.Self() != 0 {
		return ErrMember
	}
	n.joining.Store(true)
	defer n.joining.Store(false)
	tokenSecret, authority, err := readToken(token)
	if err != nil {
		return err
	}
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	r.Secret, r.Public, r.Secure, r.Member, r.Format, r.Entries = tokenSecret, public, n.config.Secure, n.describe(), format, entryFormat
	if n.config.Databases != nil {
		r.Swapped = slices.Index(n.config.Databases(), 0) > 0
	}
	body, err := json.Marshal(r)
	if err != nil {
		return err
	}
	if err := checkRoom(n.config.Dir); err != nil {
		return err
	}
	reply, err := n.sendJoin(ctx, address, authority, body)
	if err != nil {
		return fmt.Errorf("%s: %w", address, err)
	}
	var a joinResponse
	state := &topology.State{}
	if err := errors.Join(json.Unmarshal(reply, &a), state.UnmarshalBinary(a.State)); err != nil {
		return err
	}
	key, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return err
	}
	return n.enter(&identity{ID: a.ID, Cluster: state.Cluster, Secure: n.config.Secure, Certificate: a.Certificate, Key: key, CA: state.CA}, nil, state)
}

// sendJoin sends a join request. With TLS, it sends the request only if the peer's certificate authority matches the
// token.
func (n *Node) sendJoin(ctx context.Context, address string, authority, body []byte) ([]byte, error) {
	dialer := &net.Dialer{Timeout: answerMax} // includes the TLS handshake
	dial := dialer.DialContext
	if n.config.Secure {
		dial = (&tls.Dialer{NetDialer: dialer, Config: &tls.Config{
			MinVersion: tls.VersionTLS13, InsecureSkipVerify: true, // at this point, only the fingerprint of the certificate authority is known
			VerifyConnection: func(s tls.ConnectionState) error { return checkAuthority(s, authority) },
		}}).DialContext
	}
	transport := &http.Transport{DialContext: func(ctx context.Context, _, address string) (net.Conn, error) { return dial(ctx, "tcp", address) }}
	defer transport.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(ctx, CommandTimeout+answerMax)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+controlAddress(address)+"/join", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	reply, err := (&http.Client{Transport: transport}).Do(r)
	switch {
	case err == nil:
		return readReply(reply, nil)
	case errors.Is(err, errAuthority):
		return nil, errAuthority
	case ctx.Err() != nil:
		return nil, errCommandTimeout
	}
	return nil, fmt.Errorf("%w (%w)", errUnreachable, errors.Unwrap(err))
}

// checkAuthority verifies a certificate chain against the fingerprint of its root.
func checkAuthority(s tls.ConnectionState, authority []byte) error {
	last := s.PeerCertificates[len(s.PeerCertificates)-1]
	if !slices.Equal(fingerprint(last.Raw), authority) {
		return errAuthority
	}
	pool := x509.NewCertPool()
	pool.AddCert(last)
	_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{DNSName: nodeServerName, Roots: pool, CurrentTime: verificationTime(last)})
	return err
}

// handleAdmit adds a node. If an existing member has the same address, that member has lost its data and is removed.
func handleAdmit(n *Node, ctx context.Context, args json.RawMessage) (any, error) {
	var a joinRequest
	if err := json.Unmarshal(args, &a); err != nil {
		return nil, err
	}
	if len(a.Public) != ed25519.PublicKeySize || a.Member.Capacity <= 0 {
		return nil, errors.New("malformed join request")
	}
	for { // this voter may not know the token yet
		_, err := handleConfirm(n, ctx, nil)
		if err == nil {
			break
		}
		if ctx.Err() != nil || errors.Is(err, topology.ErrNotVoter) || errors.Is(err, topology.ErrClosed) || errors.Is(err, ErrAlone) {
			return nil, err
		}
	}
	if a.For != 0 && n.State().Member(a.For) != nil && !n.isDead(ctx, a.For) {
		return nil, errStillAlive
	}
	if !n.canServe(a.Entries) {
		return nil, errors.New("the new node's version of panda cannot apply this cluster's MySQL changes; upgrade it first")
	}
	var id route.NodeID
	var running []incarnation
	if a.Automatic {
		running = n.runningBeside(ctx, a.Member.Address)
	}
	s, err := n.update(ctx, func(s *topology.State) (err error) {
		id, err = a.addMember(s, time.Now(), running...)
		return err
	})
	if err != nil {
		return nil, err
	}
	r := joinResponse{ID: id}
	if r.Certificate, err = certify(id, a.Public, s.CA, s.CAKey); err != nil {
		return nil, err
	}
	r.State, err = s.MarshalBinary()
	return r, err
}

// addMember makes the joining node a member and returns its ID. It is idempotent, because the request is retried on
// another voter if the first one is slow or stops being a voter. The parameter `running` is for checkReplaceable.
func (a *joinRequest) addMember(s *topology.State, now time.Time, running ...incarnation) (route.NodeID, error) {
	if s.Secure != a.Secure {
		return 0, fmt.Errorf("cluster.tls of the new node does not match the cluster (TLS between nodes: %v)", s.Secure)
	}
	if (s.MySQL != nil || s.OneOwner) && a.Format < topology.FormatMySQL {
		return 0, errors.New("this cluster serves MySQL or has one owner, which the new node's version of panda does not support; upgrade it first")
	}
	if a.Swapped && !s.OneOwner {
		return 0, errors.New("SWAPDB has moved Redis database 0 of the new node, which would hide the cluster's keys there; swap it back, or start the node with an empty data directory")
	}
	key := sha256.Sum256(a.Public)
	for _, u := range s.Used {
		if bytes.Equal(u.Key, key[:]) && matchesSecret(u.Token, a.Secret) && s.Member(u.Node) != nil {
			return u.Node, nil
		}
	}
	if a.For != 0 && s.Member(a.For) == nil {
		return 0, errNotMember
	}
	if s.Last == math.MaxUint16 { // the certificates of former nodes still name their IDs
		return 0, errors.New("the cluster has assigned all its node IDs; move the data to a new cluster")
	}
	t, err := takeToken(s, a.Secret, now)
	if err == nil {
		err = s.CheckDeparture(a.For, true)
	}
	if err == nil && a.Automatic {
		err = checkReplaceable(s, a.Member.Address, running)
	}
	if err != nil {
		return 0, err
	}
	s.Last++
	m := a.Member
	m.ID, m.Phase = s.Last, topology.Serving
	s.Used = append(s.Used[max(0, len(s.Used)-tokensMax+1):], topology.UsedToken{Token: t, Node: m.ID, Key: key[:]})
	s.Members = append(s.Members, m)
	for _, before := range slices.Clone(s.Members) {
		if before.ID != m.ID && (before.Address == m.Address || before.ID == a.For) {
			s.ReplaceMember(before.ID, m.ID)
		}
	}
	s.Rebalance()
	return m.ID, nil
}

func handleToken(n *Node, ctx context.Context, args json.RawMessage) (any, error) {
	var request tokenRequest
	if err := json.Unmarshal(args, &request); err != nil {
		return nil, err
	}
	token := ""
	_, err := n.update(ctx, func(s *topology.State) error {
		if s.MySQL != nil && !request.Owner {
			return errOwnerOnly
		}
		token = newToken(s, time.Now())
		return nil
	})
	return token, err
}
