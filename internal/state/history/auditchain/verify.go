package auditchain

import (
	"bufio"
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
)

// A Problem identifies a line of the audit log that was changed, removed or inserted.
type Problem struct {
	What string // The value is "changed", "missing" or "extra".
	ID   int
}

// String returns the kind of problem and the line's ID, as in "missing 12".
func (p Problem) String() string { return fmt.Sprintf("%s %d", p.What, p.ID) }

// Known holds the facts from outside an audit log against which Verify checks it.
type Known struct {
	// Keys lists the public keys that the node has signed with.
	Keys []string `json:"Keys"`
	// First is the ID of the oldest retained line. It is 0 for an excerpt, which may start anywhere and end at
	// any seal.
	First int `json:"First"`
	// Seals lists the seals of this log that other nodes have stored.
	Seals []Seal `json:"Seals"`
}

// Seal identifies a signed line. Other nodes store it so that a rewritten or truncated log can be detected.
type Seal struct {
	Node string `json:"node" xmlrpc:"node"`
	ID   int    `json:"id" xmlrpc:"id"`
	Hash string `json:"hash" xmlrpc:"hash"` // Hash is the SHA-256 hash of the line.
	Key  string `json:"key" xmlrpc:"key"`
}

const (
	// MaxLine is an upper bound for the length of a line in bytes.
	MaxLine = 1 << 20
	// maxGap is the maximum number of missing lines that are reported for one gap.
	maxGap = 10_000
)

// Verify reads an audit log and calls found for each changed, missing or extra line. It returns only read
// errors.
func Verify(r io.Reader, known Known, found func(Problem)) error {
	v := verifier{known: known, found: found}
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, MaxLine)
	for lines.Scan() {
		if len(lines.Bytes()) > 0 {
			v.checkLine(lines.Bytes())
		}
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("after line %d: %w", v.last, err)
	}
	v.checkEnd()
	return nil
}

// verifier checks an audit log line by line.
type verifier struct {
	known    Known
	found    func(Problem)
	last     int    // last is the ID of the previous line, or 0 at the start.
	hash     string // hash is the hash of the previous line.
	reported int    // reported is the highest ID for which a problem was reported.
	sealed   bool   // sealed is true if the previous line was a seal.
}

func (v *verifier) report(what string, id int) {
	if what == "changed" && id <= v.reported {
		return
	}
	v.reported = max(v.reported, id)
	v.found(Problem{What: what, ID: id})
}

func (v *verifier) checkLine(line []byte) {
	var r Record
	next := v.last + 1
	switch err := json.Unmarshal(line, &r); {
	case err != nil:
		v.report("changed", next)
		r = Record{ID: next}
	case v.last == 0:
		if v.known.First > 0 {
			v.reportGap(v.known.First, r.ID)
		}
	case r.Prev == v.hash:
		if r.ID != next {
			v.report("changed", next)
			r.ID = next
		}
	case r.ID < next:
		v.report("extra", r.ID)
		return
	case r.ID > next:
		v.reportGap(next, r.ID)
	default:
		v.report("changed", v.last)
	}
	v.last, v.hash, v.sealed = r.ID, HashLine(line), r.Kind == SealKind
	if v.sealed && !(slices.Contains(v.known.Keys, verifiedSigner(&r)) && isCanonicalSeal(&r, line)) {
		v.report("changed", r.ID)
	}
	for _, s := range v.known.Seals {
		if s.ID == r.ID && s.Hash != v.hash {
			v.report("changed", r.ID)
		}
	}
}

// isCanonicalSeal reports whether line is exactly the seal that its signed fields imply. The last seal needs
// this check, because no later hash protects its unsigned fields.
func isCanonicalSeal(r *Record, line []byte) bool {
	seal := NewSeal(r.ID, r.Time, r.Node)
	seal.Args = r.Args
	seal.Prev = r.Prev
	was, err := seal.Line()
	return err == nil && bytes.Equal(bytes.TrimRight(was, "\n"), bytes.TrimRight(line, "\r\n"))
}

// reportGap reports the IDs in the range [from, to) as missing, but at most maxGap of them.
func (v *verifier) reportGap(from, to int) {
	for id := from; id < min(to, from+maxGap); id++ {
		v.report("missing", id)
	}
}

// checkEnd reports a missing line if the log ends before a known seal or does not end with a seal.
func (v *verifier) checkEnd() {
	kept := 0
	for _, s := range v.known.Seals {
		kept = max(kept, s.ID)
	}
	if kept > v.last && v.known.First > 0 {
		v.report("missing", kept)
	} else if !v.sealed {
		v.report("missing", v.last+1)
	}
}

// verifiedSigner returns the public key that signed the seal r, or "" if the signature is invalid.
func verifiedSigner(r *Record) string {
	var args []string
	if json.Unmarshal(r.Args, &args) != nil || len(args) != 2 {
		return ""
	}
	signature, err := base64.StdEncoding.DecodeString(args[0])
	der, err2 := base64.StdEncoding.DecodeString(args[1])
	public, err3 := x509.ParsePKIXPublicKey(der)
	if errors.Join(err, err2, err3) != nil {
		return ""
	}
	message := r.SignedData()
	sum := sha256.Sum256(message)
	ok := false
	switch public := public.(type) {
	case *ecdsa.PublicKey:
		ok = ecdsa.VerifyASN1(public, sum[:], signature)
	case ed25519.PublicKey:
		ok = ed25519.Verify(public, message, signature)
	case *rsa.PublicKey:
		ok = rsa.VerifyPKCS1v15(public, crypto.SHA256, sum[:], signature) == nil
	}
	if !ok {
		return ""
	}
	return args[1]
}
