package mysql

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

const (
	protocolVersion = 10
	scrambleSize    = 20
	loginMax        = 1 << 20 // size limit of a login packet
	nativePassword  = accounts.NativePlugin
	oldPassword     = "mysql_old_password"
)

// newScramble generates the challenge that the client combines with its password. The challenge contains no NUL byte,
// because a NUL marks its end in the packet.
func newScramble() []byte {
	s := make([]byte, scrambleSize)
	rand.Read(s)
	for i := range s {
		s[i] = s[i]%94 + '!'
	}
	return s
}

func (c *conn) offered() capability {
	caps := offered
	if c.tlsConfig() != nil {
		caps |= capSSL
	}
	if c.greeting.SHA2 {
		caps |= capExpiredPasswords
	}
	return caps
}

func (c *conn) defaultPlugin() string {
	if c.greeting.SHA2 {
		return accounts.SHA2Plugin
	}
	return nativePassword
}

func (c *conn) greet() {
	c.scramble = newScramble()
	caps := c.offered()
	start := c.begin()
	c.out = append(append(append(c.out, protocolVersion), c.greeting.Version...), 0)
	c.out = binary.LittleEndian.AppendUint32(c.out, uint32(c.greeting.ID))
	c.out = append(append(c.out, c.scramble[:8]...), 0, byte(caps), byte(caps>>8), byte(c.greeting.Collation))
	c.out = binary.LittleEndian.AppendUint16(c.out, uint16(results.StatusAutocommit))
	c.out = append(c.out, byte(caps>>16), byte(caps>>24), scrambleSize+1)
	c.out = append(append(append(c.out, make([]byte, 10)...), c.scramble[8:]...), 0)
	c.out = append(append(c.out, c.defaultPlugin()...), 0)
	c.end(start)
}

// credentials are the fields of a client's login packet.
type credentials struct {
	user, schema, plugin string
	token                []byte
	collation            uint16
	isReset              bool // they repeat the current login, for COM_RESET_CONNECTION
	inherited            sql.LoginState
	inheritedSchema      string // equals `schema` if the session replaces one of the same login
}

// currentLogin returns the credentials for a session that replaces the current one.
func (c *conn) currentLogin() credentials {
	who := credentials{user: c.client.User, schema: c.session.Schema(), collation: c.client.Collation}
	who.inheritedSchema = who.schema
	if s, ok := c.session.(LoginKeeper); ok {
		who.inherited = s.LoginState()
	}
	return who
}

// login handles the client's response to the greeting.
func (c *conn) login() error {
	answer, err := c.read(loginMax)
	if err != nil {
		return err
	}
	if len(answer) >= 4 && c.offered().has(capSSL) && capability(binary.LittleEndian.Uint32(answer)).has(capSSL) {
		c.stream.Release()
		if err := c.stream.StartTLS(c.tlsConfig()); err != nil {
			return err
		}
		if answer, err = c.read(loginMax); err != nil {
			return err
		}
	}
	who, ok := c.parseLogin(answer)
	if !ok {
		c.capabilities |= capProtocol41 // so that the error includes its SQLSTATE
		return fatal{errno.New(errno.HandshakeError)}
	}
	if c.greeting.RequiresTLS && !c.isSecure() {
		return fatal{errno.New(errno.SecureTransportRequired)}
	}
	login, err := c.authenticate(who)
	if err == nil {
		err = c.connect(who, login)
	}
	if err == nil && c.server.LoggedIn != nil {
		err = c.server.LoggedIn(c.session)
	}
	if err != nil {
		return deadly(err)
	}
	if err := c.done(); err != nil {
		return err
	}
	if c.capabilities.has(capCompress) {
		if err := c.flush(); err != nil { // the reply to the login is sent before compression starts
			return err
		}
		c.compressed, c.in.compressed = true, true
	}
	return nil
}

// The function `deadly` marks an error as fatal: the connection closes after the error is sent.
func deadly(err error) error {
	if e, ok := err.(*errno.Error); ok {
		return fatal{e}
	}
	return err
}

const loginHead = 32 // capabilities, maximum packet size, character set, filler

func (c *conn) parseLogin(p []byte) (who credentials, ok bool) {
	if len(p) <= loginHead || !capability(binary.LittleEndian.Uint32(p)).has(capProtocol41) {
		return who, false
	}
	c.capabilities = capability(binary.LittleEndian.Uint32(p)) & c.offered()
	who.collation = uint16(p[8])
	p = p[loginHead:]
	if who.user, p, ok = terminated(p); !ok {
		return who, false
	}
	if c.capabilities.has(capSecure) {
		if who.token, p, ok = counted(p); !ok {
			return who, false
		}
	} else {
		var token string
		token, p, _ = terminated(p)
		who.token = []byte(token)
	}
	if c.capabilities.has(capConnectWithDB) {
		who.schema, p, _ = terminated(p)
	}
	if c.capabilities.has(capPluginAuth) {
		who.plugin, _, _ = terminated(p)
	}
	who.convertUser()
	return who, true
}

// convertUser converts the user name from the client's character set to UTF-8, in which accounts are stored. A name that is
// valid UTF-8 stays as it is, because some clients declare UTF-8 only after their login.
func (who *credentials) convertUser() {
	if utf8.ValidString(who.user) {
		return
	}
	if _, known := collation.Lookup(who.collation); known {
		if name, exact := values.ConvertCharset(nil, []byte(who.user), who.collation, collation.DefaultOf("utf8")); exact {
			who.user = string(name)
		}
	}
}

// The function `terminated` reads a string that ends with a NUL byte or at the end of the packet.
func terminated(p []byte) (text string, rest []byte, ok bool) {
	end := bytes.IndexByte(p, 0)
	if end < 0 {
		return string(p), nil, false
	}
	return string(p[:end]), p[end+1:], true
}

// authenticate finds the account and verifies the client's password.
func (c *conn) authenticate(who credentials) (*accounts.Login, error) {
	c.stream.LoginTimeout(0) // only the client's time counts, not a search for a cluster's leader or init_connect
	login, err := c.findAccount(who)
	c.stream.LoginTimeout(c.greeting.Timeout)
	defer c.stream.LoginTimeout(0)
	if err != nil {
		return nil, err
	}
	if check := c.server.Account; login != nil && check != nil {
		login = check(login, c.stream)
	}
	if login == nil { // the exchange continues anyway, so that the client cannot detect unknown accounts
		login = &accounts.Login{Password: "none"}
		if c.greeting.SHA2 {
			login.Plugin, login.Password = accounts.SHA2Plugin, decoyHash()
		}
	}
	if login.SkipGrants {
		return login, nil
	}
	switch ok, err := c.verify(&who, login); {
	case err != nil:
		return nil, err
	case !ok || !c.fulfils(&login.TLS):
		used := "YES"
		if len(who.token) == 0 {
			used = "NO"
		}
		return nil, errno.New(errno.AccessDeniedError, who.user, c.peer.host, used)
	case login.Locked:
		return nil, errno.New(errno.AccountHasBeenLocked, who.user, c.peer.host)
	case login.HasExpired(time.Now()) && !c.capabilities.has(capExpiredPasswords):
		return nil, errno.New(errno.MustChangePasswordLogin)
	}
	return login, nil
}

// verify checks the password by the account's plugin. It updates the client's token.
func (c *conn) verify(who *credentials, login *accounts.Login) (ok bool, err error) {
	switch {
	case login.Plugin == accounts.SHA2Plugin && c.greeting.SHA2:
		return c.verifySHA2(who, login)
	case login.HasOldPassword():
		return c.verifyOld(who, login)
	case login.Plugin != "" && login.Plugin != nativePassword:
		return false, errno.New(errno.PluginIsNotLoaded, login.Plugin)
	case who.plugin != "" && who.plugin != nativePassword, c.greeting.SHA2 && c.capabilities.has(capPluginAuth):
		who.token, err = c.ask(nativePassword)
	}
	return err == nil && login.CheckScramble(c.scramble, who.token), err
}

func (c *conn) findAccount(who credentials) (*accounts.Login, error) {
	if e, ok := c.server.Engine.(ShardedEngine); ok {
		return e.LoginTo(who.user, c.peer.host, c.peer.ip, who.schema)
	}
	return c.server.Engine.Login(who.user, c.peer.host, c.peer.ip), nil
}

func (c *conn) verifyOld(who *credentials, login *accounts.Login) (ok bool, err error) {
	if c.greeting.Secure {
		return false, errno.New(errno.ServerIsInSecureAuthMode, who.user, c.peer.host)
	}
	token := who.token
	if c.capabilities.has(capSecure) {
		token, err = c.ask(oldPassword)
	}
	return err == nil && login.CheckOldScramble(c.scramble, token), err
}

// The method `ask` requests authentication with another plugin. A client without plugin support can only switch to the
// pre-4.1 method.
func (c *conn) ask(plugin string) ([]byte, error) {
	start := c.begin()
	c.out = append(c.out, 0xfe)
	if c.capabilities.has(capPluginAuth) {
		c.scramble = newScramble()
		c.out = append(append(append(append(c.out, plugin...), 0), c.scramble...), 0)
	}
	if err := c.end(start); err != nil {
		return nil, err
	}
	if err := c.flush(); err != nil {
		return nil, err
	}
	return c.read(loginMax)
}

// fulfils reports whether the connection meets the account's TLS requirement.
func (c *conn) fulfils(want *accounts.TLSRequirement) bool {
	state := c.stream.TLS()
	if want.Type == "" {
		return true
	}
	if state == nil {
		return false
	}
	if want.Type == "ANY" {
		return true
	}
	if want.Cipher != "" && want.Cipher != cipherName(state.CipherSuite) {
		return false
	}
	if want.Type == "SPECIFIED" && want.Issuer+want.Subject == "" { // REQUIRE CIPHER alone needs no client certificate
		return true
	}
	if len(state.VerifiedChains) == 0 {
		return false
	}
	peer := state.PeerCertificates[0]
	return (want.Issuer == "" || want.Issuer == slashed(peer.Issuer)) &&
		(want.Subject == "" || want.Subject == slashed(peer.Subject))
}

// connect begins the session.
func (c *conn) connect(who credentials, login *accounts.Login) error {
	c.client = &sql.Client{
		ID: c.greeting.ID, User: who.user, Host: c.peer.host, IP: c.peer.ip, Port: c.peer.port, Collation: who.collation,
		FoundRows:       c.capabilities.has(capFoundRows),
		IgnoreSpace:     c.capabilities.has(capIgnoreSpace),
		Interactive:     c.capabilities.has(capInteractive),
		MultiStatements: c.capabilities.has(capMultiStatements),
		LocalFiles:      c.capabilities.has(capLocalFiles),
		Compressed:      c.capabilities.has(capCompress),
		OutParameters:   c.capabilities.has(capPSMultiResults),
		AccountUser:     login.User,
		AccountHost:     login.Host,
		AllPrivileges:   login.SkipGrants,
		PasswordExpired: login.HasExpired(time.Now()),
		IsReset:         who.isReset,
		Inherited:       who.inherited,
		InheritedSchema: who.inheritedSchema,
		LoggedIn:        true,
		HasLeft:         c.stream.HasPeerLeft,
	}
	if state := c.stream.TLS(); state != nil {
		c.client.TLSVersion, c.client.TLSCipher = strings.Replace(tls.VersionName(state.Version), " ", "v", 1), cipherName(state.CipherSuite)
	}
	if _, sharded := c.server.Engine.(ShardedEngine); sharded {
		c.client.Schema = who.schema
	}
	session, err := c.server.Engine.Connect(c.client, c.stream.Abort)
	if err != nil {
		return err
	}
	c.session, c.account = session, login
	c.settings = session.Settings()
	if who.schema == "" {
		return nil
	}
	err = session.Use(who.schema)
	if e, ok := err.(*errno.Error); ok && who.inheritedSchema != "" && (e.Code == errno.BadDbError || e.Code == errno.DbaccessDeniedError) {
		return nil // a connection outlasts DROP DATABASE and REVOKE; each statement checks again
	}
	return err
}

// changeUser handles COM_CHANGE_USER, a new login on the same connection.
func (c *conn) changeUser(p []byte) error {
	var who credentials
	var ok bool
	if who.user, p, ok = terminated(p); !ok {
		return errno.New(errno.UnknownComError)
	}
	if who.token, p, ok = counted(p); !ok {
		return errno.New(errno.UnknownComError)
	}
	who.schema, p, _ = terminated(p)
	who.collation = c.client.Collation
	if len(p) >= 2 {
		who.collation, p = binary.LittleEndian.Uint16(p), p[2:]
	}
	who.convertUser()
	who.token = bytes.Clone(who.token)
	who.plugin, _, _ = terminated(p)
	if c.greeting.SHA2 {
		who.plugin = "" // the account's plugin sends a new scramble
	} else if c.capabilities.has(capPluginAuth) {
		who.plugin = "" // forces a new scramble, as in MySQL 5.5
		token, err := c.ask(nativePassword)
		if err != nil {
			return err
		}
		who.token = token
	}
	before, account := c.currentLogin(), c.account
	c.closeSession()
	login, refused := c.authenticate(who)
	if refused == nil {
		if refused = c.connect(who, login); refused == nil {
			return c.done()
		}
		c.closeSession()
	}
	// The session is reset anyway. The client keeps its previous account, unless COM_CHANGE_USER has failed too often.
	if c.failedChanges++; c.failedChanges >= failedChangesMax || c.greeting.ClosesOnFailedChange || c.connect(before, account) != nil {
		return deadly(refused)
	}
	return refused
}

// reset handles COM_RESET_CONNECTION. The client gets a new session with the same account, roles and database.
func (c *conn) reset([]byte) error {
	who := c.currentLogin()
	who.isReset = true
	c.closeSession()
	if err := c.connect(who, c.account); err != nil {
		return deadly(err)
	}
	return c.done()
}

// failedChangesMax is how many COM_CHANGE_USER commands may fail before the connection ends.
const failedChangesMax = 4
