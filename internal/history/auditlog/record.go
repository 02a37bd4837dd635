// Package auditlog records the actions of users in a file that reveals later changes. Each line has the hash of the one before it, and a seal, which is a line
// of its own, signs all up to it. sha256sum and openssl are enough to check that.
package auditlog

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"

	"github.com/supvisors/supvisors/internal/history"
)

// Record is a line of the file.
type Record struct {
	ID      int             `json:"id"`   // grows by one
	Time    string          `json:"time"` // in history.TimeFormat
	Node    string          `json:"node"`
	Kind    history.Kind    `json:"kind"`
	Name    string          `json:"name"`
	State   string          `json:"state"`
	User    string          `json:"user"`
	Address string          `json:"address"`
	Door    string          `json:"door"`
	Method  string          `json:"method"`
	Result  string          `json:"result"`
	Text    string          `json:"text"`
	Args    json.RawMessage `json:"args"` // a list; those of a seal are its signature and the public key, both in base64
	Prev    string          `json:"prev"` // hash of the line before, "" for the first one
}

// SealKind is the kind of a Record that signs all before it.
const SealKind history.Kind = "seal"

// New makes a Record of one of the history, and of the arguments of the call.
func New(r history.Record, args json.RawMessage) Record {
	return Record{
		Time:    r.Time,
		Node:    r.Node,
		Kind:    r.Kind,
		Name:    r.Name,
		State:   r.State,
		User:    r.User,
		Address: r.Address,
		Door:    r.Door,
		Method:  r.Method,
		Result:  r.Result,
		Text:    r.Text,
		Args:    args,
	}
}

// line returns the form that the Record has in the file.
func (r *Record) line() ([]byte, error) {
	if r.Args == nil {
		r.Args = json.RawMessage("[]")
	}
	var line bytes.Buffer
	e := json.NewEncoder(&line)
	e.SetEscapeHTML(false)
	err := e.Encode(r)
	return line.Bytes(), err
}

// sealOf returns a seal with all that it has but what signs it, and the hash of the line before. It is the same in all releases.
func sealOf(id int, at, node string) Record {
	return Record{ID: id, Time: at, Node: node, Kind: SealKind, Text: fmt.Sprintf("the trail is sealed up to %d", id-1)}
}

// signed returns what a seal signs: with the hash of the line before, all that was written until then.
func (r *Record) signed() []byte {
	return fmt.Appendf(nil, "%d %s %s %s", r.ID, r.Time, r.Node, r.Prev)
}

// hashOf returns the hash of a line, without its end.
func hashOf(line []byte) string {
	sum := sha256.Sum256(bytes.TrimRight(line, "\r\n"))
	return hex.EncodeToString(sum[:])
}
