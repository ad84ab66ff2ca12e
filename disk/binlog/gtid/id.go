package gtid

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"math"
	"strconv"
	"strings"

	"vitess.io/vitess/go/mysql/replication"
)

// NumberMax is the highest number of a transaction.
const NumberMax = math.MaxInt64 - 1

var (
	// ErrMalformed means that a text or an encoding is not an ID or a set.
	ErrMalformed = errors.New("malformed GTID")
	// ErrTagged means that an ID has a tag.
	ErrTagged = errors.New("tagged GTIDs are not supported")
)

// A Mode is a value of gtid_mode.
type Mode uint8

const (
	Off           Mode = iota // all transactions are anonymous
	OffPermissive             // new transactions are anonymous; replicated ones may have IDs
	OnPermissive              // new transactions get IDs; replicated ones may be anonymous
	On                        // all transactions have IDs
)

// ModeNames has the name of each Mode.
var ModeNames = []string{"OFF", "OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"}

func (m Mode) String() string { return ModeNames[m] }

// AssignsIDs reports whether new transactions get IDs.
func (m Mode) AssignsIDs() bool { return m >= OnPermissive }

// A UUID identifies a server.
type UUID = replication.SID

// NewUUID returns a random UUID.
func NewUUID() (u UUID) {
	rand.Read(u[:])
	u[6], u[8] = u[6]&0x0f|0x40, u[8]&0x3f|0x80
	return u
}

// lossTagOffset is where the part of a UUID begins that NewLossMark derives from the server's UUID.
const lossTagOffset = 10

// NewLossMark returns a unique ID which records that a server has committed transactions and then lost their IDs.
func NewLossMark(server UUID) ID {
	u, tag := NewUUID(), sha256.Sum256(server[:])
	copy(u[lossTagOffset:], tag[:])
	return ID{Source: u, Number: 1}
}

// HasLossMark reports whether the set has a result of NewLossMark for this server.
func (s Set) HasLossMark(server UUID) bool {
	tag := sha256.Sum256(server[:])
	for u := range s.ranges {
		if bytes.HasPrefix(tag[:], u[lossTagOffset:]) {
			return true
		}
	}
	return false
}

// ParseUUID reads the form with four hyphens. It does not allocate.
func ParseUUID(text string) (u UUID, err error) {
	if len(text) != 36 || text[8] != '-' || text[13] != '-' || text[18] != '-' || text[23] != '-' {
		return u, ErrMalformed
	}
	digits := make([]byte, 0, 2*len(u))
	for _, part := range [...]string{text[:8], text[9:13], text[14:18], text[19:23], text[24:]} {
		digits = append(digits, part...)
	}
	if _, err = hex.Decode(u[:], digits); err != nil {
		return UUID{}, ErrMalformed
	}
	return u, nil
}

// An ID identifies a transaction. The zero value stands for an anonymous transaction.
type ID struct {
	Source UUID
	Number int64
}

// IsZero reports whether the transaction is anonymous.
func (id ID) IsZero() bool { return id.Number == 0 }

func (id ID) String() string { return id.Source.String() + ":" + strconv.FormatInt(id.Number, 10) }

// ParseID is the reverse of String.
func ParseID(text string) (id ID, err error) {
	source, number, _ := strings.Cut(text, ":")
	if id.Source, err = ParseUUID(strings.TrimSpace(source)); err != nil {
		return id, err
	}
	if tag, _, ok := strings.Cut(number, ":"); ok && isTag(tag) {
		return id, ErrTagged
	}
	id.Number, err = parseNumber(number)
	return id, err
}

func parseNumber(text string) (int64, error) {
	n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	if err != nil || n < 1 || n > NumberMax {
		return 0, ErrMalformed
	}
	return n, nil
}

func isTag(text string) bool {
	text = strings.ToLower(strings.TrimSpace(text))
	return text != "" && text[0] > '9' && strings.Trim(text, "abcdefghijklmnopqrstuvwxyz_0123456789") == ""
}
