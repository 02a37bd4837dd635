package config

import (
	"encoding/hex"
	"fmt"
	"hash/fnv"
	"io"
	"reflect"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// Leftovers is what a daemon does with the children of one before it that was killed.
type Leftovers int

// The values of leftovers.
const (
	StopLeftovers   Leftovers = iota // they are stopped, and started again after that
	KeepLeftovers                    // they go on, if their configuration is as it was
	IgnoreLeftovers                  // Supervisor's way
)

var leftoversNames = []string{"stop", "keep", "ignore"}

// String returns the value of leftovers.
func (l Leftovers) String() string { return leftoversNames[l] }

// ParseLeftovers reads a value of leftovers, in any case.
func ParseLeftovers(s string) (Leftovers, error) {
	i := slices.Index(leftoversNames, strings.ToLower(s))
	if i < 0 {
		return StopLeftovers, fmt.Errorf("leftovers=%q is not one of %s", s, strings.Join(leftoversNames, ", "))
	}
	return Leftovers(i), nil
}

// Fingerprint returns a text that two processes share if Diff finds no difference between them. Other releases return the same one, because it leaves out
// options without a value.
func Fingerprint(spec *process.Spec) string {
	s := *Canonical([]*process.Spec{spec})[0]
	s.Program, s.Group, s.Index, s.User = "", "", 0, ""
	if s.AutoServerURL {
		s.ServerURL = ""
	}
	sum := fnv.New128a()
	writeValue(sum, reflect.ValueOf(s))
	return hex.EncodeToString(sum.Sum(nil))
}

// writeValue writes all of a value that is not zero, with the names of its fields.
func writeValue(w io.Writer, v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Field(i); !field.IsZero() {
				fmt.Fprintf(w, "%s{", v.Type().Field(i).Name)
				writeValue(w, field)
				io.WriteString(w, "}")
			}
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			io.WriteString(w, ",")
			writeValue(w, v.Index(i))
		}
	case reflect.Pointer:
		writeValue(w, v.Elem())
	case reflect.String: // A secret.String would format itself as a mask, and a new password would go unnoticed.
		fmt.Fprintf(w, "%#v", v.String())
	default:
		fmt.Fprintf(w, "%#v", v)
	}
}
