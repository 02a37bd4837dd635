package auditchain

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
)

// Record is one line of the audit log. Most fields are copied from a record of the history.
type Record struct {
	// ID increases by one with each line.
	ID int `json:"id"`
	// Time is formatted with history.TimeFormat.
	Time    string `json:"time"`
	Node    string `json:"node"`
	Kind    string `json:"kind"`
	Name    string `json:"name"`
	State   string `json:"state"`
	User    string `json:"user"`
	Address string `json:"address"`
	API     string `json:"door"`
	Method  string `json:"method"`
	Result  string `json:"result"`
	Text    string `json:"text"`
	// Args is the JSON list of the call's arguments. For a seal, it holds the signature and the public key in
	// base64.
	Args json.RawMessage `json:"args"`
	// Prev is the hash of the previous line, or "" for the first line.
	Prev string `json:"prev"`
}

// SealKind is the kind of a seal: a Record whose signature covers all earlier lines.
const SealKind = "seal"

// Line encodes the Record as a line of the file.
func (r *Record) Line() ([]byte, error) {
	if r.Args == nil {
		r.Args = json.RawMessage("[]")
	}
	var line bytes.Buffer
	e := json.NewEncoder(&line)
	e.SetEscapeHTML(false)
	err := e.Encode(r)
	return line.Bytes(), err
}

// NewSeal returns a seal without its signature and without the hash of the previous line. Verification rebuilds
// seals with it, so the content must stay the same in all releases.
func NewSeal(id int, at, node string) Record {
	return Record{ID: id, Time: at, Node: node, Kind: SealKind, Text: fmt.Sprintf("the trail is sealed up to %d", id-1)}
}

// SignedData returns the bytes that a seal signs. They include the hash of the previous line, and so cover all
// earlier lines.
func (r *Record) SignedData() []byte {
	return fmt.Appendf(nil, "%d %s %s %s", r.ID, r.Time, r.Node, r.Prev)
}

// HashLine returns the SHA-256 hash of a line without its line ending, in hex.
func HashLine(line []byte) string {
	sum := sha256.Sum256(bytes.TrimRight(line, "\r\n"))
	return hex.EncodeToString(sum[:])
}
