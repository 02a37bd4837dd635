package secret

import (
	"fmt"
	"log/slog"
)

// Mask replaces a secret in output.
const Mask = "***"

// String is a confidential text, such as a password or the value of an environment variable.
type String string

// Parse returns text as a String. It never fails, and has the signature of a parser of configuration options.
func Parse(text string) (String, error) { return String(text), nil }

// Reveal returns the real value.
func (s String) Reveal() string { return string(s) }

// String returns [Mask], or "" if s is empty.
func (s String) String() string {
	if s == "" {
		return ""
	}
	return Mask
}

// Format implements [fmt.Formatter]. Every verb formats the redacted text.
func (s String) Format(f fmt.State, verb rune) { fmt.Fprintf(f, fmt.FormatString(f, verb), s.String()) }

// LogValue implements [slog.LogValuer].
func (s String) LogValue() slog.Value { return slog.StringValue(s.String()) }

// MarshalText implements [encoding.TextMarshaler]. It returns the redacted text.
func (s String) MarshalText() ([]byte, error) { return []byte(s.String()), nil }
