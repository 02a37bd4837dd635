package git

import (
	"net/url"
	"strings"
	"unicode"
)

const (
	maxSubjectRunes = 100
	shortHashDigits = 7
	// dirtyMark follows the hash, as in the output of git describe --dirty.
	dirtyMark = "-dirty"
)

// Commit is the origin of a version, as the uploader reports it. It is only shown, and decides nothing. The zero value
// means that the origin is unknown.
type Commit struct {
	Hash string `json:"hash" xmlrpc:"hash"`
	// Subject is the title of the commit message, or "" if it is unknown.
	Subject string `json:"subject" xmlrpc:"subject"`
	// IsDirty is true if the deployed folder had uncommitted changes.
	IsDirty bool `json:"dirty" xmlrpc:"dirty"`
}

// NewCommit returns a commit whose subject is one short line of printable characters. It returns the zero value
// unless hash is a complete SHA-1 or SHA-256.
func NewCommit(hash, subject string, isDirty bool) Commit {
	const sha1Digits, sha256Digits = 40, 64
	hash = strings.ToLower(hash)
	if len(hash) != sha1Digits && len(hash) != sha256Digits || strings.Trim(hash, "0123456789abcdef") != "" {
		return Commit{}
	}
	words := strings.FieldsFunc(strings.ToValidUTF8(subject, "?"), isSpaceOrUnsafe)
	return Commit{Hash: hash, Subject: strings.Join(words, " "), IsDirty: isDirty}.Shorten(maxSubjectRunes)
}

// isSpaceOrUnsafe also reports the characters that control a terminal, reorder text, or are invalid in XML.
func isSpaceOrUnsafe(r rune) bool {
	return unicode.In(r, unicode.White_Space, unicode.Cc, unicode.Bidi_Control, unicode.Noncharacter_Code_Point)
}

// IsZero reports whether the commit is unknown.
func (c Commit) IsZero() bool { return c.Hash == "" }

// OrNil returns nil for an unknown commit, so that an RPC result can omit it.
func (c Commit) OrNil() *Commit {
	if c.IsZero() {
		return nil
	}
	return &c
}

// Shorten returns the commit with a subject of at most limit characters.
func (c Commit) Shorten(limit int) Commit {
	switch subject := []rune(c.Subject); {
	case len(subject) <= limit:
	case limit < 2:
		c.Subject = ""
	default:
		c.Subject = string(subject[:limit-1]) + "…"
	}
	return c
}

// String formats the commit for users, as in `a1b2c3d-dirty "Add currency"`. It returns "" for an unknown commit.
func (c Commit) String() string {
	text := c.Hash[:min(len(c.Hash), shortHashDigits)]
	if c.IsDirty {
		text += dirtyMark
	}
	if c.Subject != "" {
		text += ` "` + c.Subject + `"`
	}
	return text
}

// Suffix returns the text to append to a statement about a version, or "" for an unknown commit.
func (c Commit) Suffix() string {
	if c.IsZero() {
		return ""
	}
	return " (commit " + c.String() + ")"
}

// EncodeHeader returns the value of an HTTP header, "HASH[-dirty] [SUBJECT]", with a percent-encoded subject.
func (c Commit) EncodeHeader() string {
	name := c.Hash
	if c.IsDirty {
		name += dirtyMark
	}
	return strings.TrimSpace(name + " " + url.PathEscape(c.Subject))
}

// ParseHeader reverses EncodeHeader. It also accepts a subject that is not encoded, which is easier for a shell script.
func ParseHeader(value string) (c Commit, ok bool) {
	name, subject, _ := strings.Cut(value, " ")
	hash, isDirty := strings.CutSuffix(name, dirtyMark)
	if decoded, err := url.PathUnescape(subject); err == nil {
		subject = decoded
	}
	c = NewCommit(hash, subject, isDirty)
	return c, !c.IsZero()
}
