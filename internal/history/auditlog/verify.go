package auditlog

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
)

// Problem is a line that is not as it was written.
type Problem struct {
	What string // "changed", "missing" or "extra"
	ID   int
}

// String returns what is said of it.
func (p Problem) String() string { return fmt.Sprintf("%s %d", p.What, p.ID) }

// Known is what is known of a trail from elsewhere.
type Known struct {
	Keys []string `json:"Keys"` // that its node has signed with
	// First is the number of its oldest line; 0 for a part, which may begin anywhere and end at any seal.
	First int    `json:"First"`
	Seals []Seal `json:"Seals"` // that others have kept
}

// Seal is the signed line that others keep.
type Seal struct {
	Node string `json:"node" xmlrpc:"node"`
	ID   int    `json:"id" xmlrpc:"id"`
	Hash string `json:"hash" xmlrpc:"hash"` // of the line
	Key  string `json:"key" xmlrpc:"key"`
}

const (
	// maxLine is more than any line has.
	maxLine = 1 << 20
	// maxGap is how many missing lines are told of one gap.
	maxGap = 10_000
)

// Verify reads a trail and calls found for each line that is not as it was written. It returns only read errors.
func Verify(r io.Reader, known Known, found func(Problem)) error {
	v := verifier{known: known, found: found}
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		if len(lines.Bytes()) > 0 {
			v.line(lines.Bytes())
		}
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("after line %d: %w", v.last, err)
	}
	v.end()
	return nil
}

// verifier follows a trail from line to line.
type verifier struct {
	known  Known
	found  func(Problem)
	last   int    // the number of the line before; 0 at the beginning
	hash   string // its hash
	told   int    // the newest line that a problem was told of
	sealed bool   // the line before was a seal
}

func (v *verifier) tell(what string, id int) {
	if what == "changed" && id <= v.told {
		return
	}
	v.told = max(v.told, id)
	v.found(Problem{What: what, ID: id})
}

func (v *verifier) line(line []byte) {
	var r Record
	next := v.last + 1
	switch err := json.Unmarshal(line, &r); {
	case err != nil:
		v.tell("changed", next)
		r = Record{ID: next}
	case v.last == 0:
		if v.known.First > 0 {
			v.gap(v.known.First, r.ID)
		}
	case r.Prev == v.hash:
		if r.ID != next {
			v.tell("changed", next)
			r.ID = next
		}
	case r.ID < next:
		v.tell("extra", r.ID)
		return
	case r.ID > next:
		v.gap(next, r.ID)
	default:
		v.tell("changed", v.last)
	}
	v.last, v.hash, v.sealed = r.ID, hashOf(line), r.Kind == SealKind
	if v.sealed && !(slices.Contains(v.known.Keys, sealedBy(&r)) && isWhole(&r, line)) {
		v.tell("changed", r.ID)
	}
	for _, s := range v.known.Seals {
		if s.ID == r.ID && s.Hash != v.hash {
			v.tell("changed", r.ID)
		}
	}
}

// isWhole reports whether a seal has nothing but what follows from what it signs: no line behind the last one tells of a change.
func isWhole(r *Record, line []byte) bool {
	seal := sealOf(r.ID, r.Time, r.Node)
	seal.Args = r.Args
	seal.Prev = r.Prev
	was, err := seal.line()
	return err == nil && bytes.Equal(bytes.TrimRight(was, "\n"), bytes.TrimRight(line, "\r\n"))
}

// gap tells of the lines that are missing before one.
func (v *verifier) gap(from, to int) {
	for id := from; id < min(to, from+maxGap); id++ {
		v.tell("missing", id)
	}
}

// end looks for what should follow the last line.
func (v *verifier) end() {
	kept := 0
	for _, s := range v.known.Seals {
		kept = max(kept, s.ID)
	}
	if kept > v.last && v.known.First > 0 {
		v.tell("missing", kept)
	} else if !v.sealed {
		v.tell("missing", v.last+1)
	}
}
