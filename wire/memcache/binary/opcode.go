package binary

// Opcode identifies the command in a header.
type Opcode uint8

// The opcodes that memcached implements. The range opcodes (30 to 3c) are defined in memcached's header file, but are
// not implemented.
const (
	Get        Opcode = 0x00
	Set        Opcode = 0x01
	Add        Opcode = 0x02
	Replace    Opcode = 0x03
	Delete     Opcode = 0x04
	Increment  Opcode = 0x05
	Decrement  Opcode = 0x06
	Quit       Opcode = 0x07
	Flush      Opcode = 0x08
	GetQ       Opcode = 0x09
	Noop       Opcode = 0x0a
	Version    Opcode = 0x0b
	GetK       Opcode = 0x0c
	GetKQ      Opcode = 0x0d
	Append     Opcode = 0x0e
	Prepend    Opcode = 0x0f
	Stat       Opcode = 0x10
	SetQ       Opcode = 0x11
	AddQ       Opcode = 0x12
	ReplaceQ   Opcode = 0x13
	DeleteQ    Opcode = 0x14
	IncrementQ Opcode = 0x15
	DecrementQ Opcode = 0x16
	QuitQ      Opcode = 0x17
	FlushQ     Opcode = 0x18
	AppendQ    Opcode = 0x19
	PrependQ   Opcode = 0x1a
	Touch      Opcode = 0x1c
	GAT        Opcode = 0x1d
	GATQ       Opcode = 0x1e
	SASLList   Opcode = 0x20
	SASLAuth   Opcode = 0x21
	SASLStep   Opcode = 0x22
	GATK       Opcode = 0x23
	GATKQ      Opcode = 0x24
	GetConfig  Opcode = 0x60 // an ElastiCache extension; memcached lacks it, and this server accepts it only in a cluster
)

// presence specifies whether a request must have a key or a value.
type presence uint8

const (
	never  presence = iota // must be absent
	always                 // must be present
	either
	unseen // not checked; a value that is sent is parsed as the next request
)

// Command describes an opcode, and the shape that its requests must have.
type Command struct {
	Name     string // "" when there is no such opcode
	Base     Opcode // the base opcode of a variant; otherwise the opcode itself
	Quiet    bool   // a routine result gets no reply
	WithKey  bool   // the reply includes the key
	extras   uint8  // required length of the extras
	noExtras bool   // the extras may be omitted
	key      presence
	value    presence
}

// commands lists the shapes that the dispatcher in proto_bin.c checks.
var commands = [256]Command{
	Get:        {"Get", Get, false, false, 0, false, always, never},
	GetQ:       {"GetQ", Get, true, false, 0, false, always, never},
	GetK:       {"GetK", Get, false, true, 0, false, always, never},
	GetKQ:      {"GetKQ", Get, true, true, 0, false, always, never},
	GAT:        {"GAT", GAT, false, false, 4, false, always, unseen},
	GATQ:       {"GATQ", GAT, true, false, 4, false, always, unseen},
	GATK:       {"GATK", GAT, false, true, 4, false, always, unseen},
	GATKQ:      {"GATKQ", GAT, true, true, 4, false, always, unseen},
	Touch:      {"Touch", Touch, false, false, 4, false, always, unseen},
	Set:        {"Set", Set, false, false, 8, false, always, either},
	SetQ:       {"SetQ", Set, true, false, 8, false, always, either},
	Add:        {"Add", Add, false, false, 8, false, always, either},
	AddQ:       {"AddQ", Add, true, false, 8, false, always, either},
	Replace:    {"Replace", Replace, false, false, 8, false, always, either},
	ReplaceQ:   {"ReplaceQ", Replace, true, false, 8, false, always, either},
	Append:     {"Append", Append, false, false, 0, false, always, either},
	AppendQ:    {"AppendQ", Append, true, false, 0, false, always, either},
	Prepend:    {"Prepend", Prepend, false, false, 0, false, always, either},
	PrependQ:   {"PrependQ", Prepend, true, false, 0, false, always, either},
	Delete:     {"Delete", Delete, false, false, 0, false, always, never},
	DeleteQ:    {"DeleteQ", Delete, true, false, 0, false, always, never},
	Increment:  {"Increment", Increment, false, false, 20, false, always, never},
	IncrementQ: {"IncrementQ", Increment, true, false, 20, false, always, never},
	Decrement:  {"Decrement", Decrement, false, false, 20, false, always, never},
	DecrementQ: {"DecrementQ", Decrement, true, false, 20, false, always, never},
	Stat:       {"Stat", Stat, false, false, 0, false, either, unseen},
	Flush:      {"Flush", Flush, false, false, 4, true, never, never},
	FlushQ:     {"FlushQ", Flush, true, false, 4, true, never, never},
	Noop:       {"Noop", Noop, false, false, 0, false, never, never},
	Version:    {"Version", Version, false, false, 0, false, never, never},
	Quit:       {"Quit", Quit, false, false, 0, false, never, never},
	QuitQ:      {"QuitQ", Quit, true, false, 0, false, never, never},
	SASLList:   {"SASL list mechanisms", SASLList, false, false, 0, false, never, never},
	SASLAuth:   {"SASL authenticate", SASLAuth, false, false, 0, false, always, either},
	GetConfig:  {"GetConfig", GetConfig, false, false, 0, false, always, never},
	SASLStep:   {"SASL step", SASLStep, false, false, 0, false, always, either},
}

// Command describes an opcode.
func (o Opcode) Command() *Command { return &commands[o] }

// Fits reports whether a request's lengths are valid for the command. The request must already have passed Consistent.
func (c *Command) Fits(r *Request) bool {
	if r.ExtrasLen != c.extras && (r.ExtrasLen != 0 || !c.noExtras) {
		return false
	}
	if c.value == never && r.headLen() != int64(r.BodyLen) {
		return false
	}
	return c.key == either || (r.KeyLen != 0) == (c.key == always)
}
