// Package secret keeps passwords, tokens and other confidential values out of everything that the daemon prints.
//
// A value of type [String] or [URL] redacts itself when package fmt formats it with any verb, when package slog logs
// it, and when it is encoded as JSON or text. Code that needs the real value calls Reveal, so a search for that name
// finds every use. A type that stores or sends a secret must reveal it in its own MarshalJSON method.
//
// Both types are strings underneath, so they can be compared and their zero value means "not set". Package fmt cannot
// call the methods of an unexported struct field, so do not print a struct that keeps a secret in such a field.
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
