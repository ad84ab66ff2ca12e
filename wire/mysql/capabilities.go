package mysql

// A capability is a protocol feature that a client or server supports.
type capability uint32

// The names follow the protocol's CLIENT_… constants.
const (
	capLongPassword    capability = 1 << iota
	capFoundRows                  // an UPDATE reports matched rows instead of changed rows
	capLongFlag                   // two bytes of column flags
	capConnectWithDB              // a schema follows the password
	capNoSchema                   // schema.table.column is not allowed
	capCompress                   // packets travel in compressed frames
	capODBC                       // has no effect
	capLocalFiles                 // the client sends files for LOAD DATA LOCAL
	capIgnoreSpace                // spaces may precede a function's parenthesis
	capProtocol41                 // the packet formats of MySQL 4.1
	capInteractive                // interactive_timeout applies instead of wait_timeout
	capSSL                        // TLS follows
	capIgnoreSIGPIPE              // used only by the client library
	capTransactions               // status flags are sent
	capReserved                   // obsolete flag for the 4.1 protocol
	capSecure                     // authentication with a 20-byte scramble
	capMultiStatements            // several statements in one query
	capMultiResults               // a statement may have several results
	capPSMultiResults             // a prepared statement may have several results
	capPluginAuth                 // authentication plugins are named

	capExpiredPasswords capability = 1 << 22 // the client can log in to replace an expired password
	capRemember         capability = 1 << 31 // has no effect, but MySQL sends it

	// `offered` is the set of capabilities that MySQL 5.5 offers. capSSL is added if TLS is configured.
	offered = (capPluginAuth<<1-1)&^capSSL | capRemember
)

func (c capability) has(all capability) bool { return c&all == all }
