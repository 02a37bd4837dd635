package config

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"hash/fnv"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// This file computes the hashes of a configuration. Daemons store them and clients compare them, so every release
// must compute the same hashes for the same file. The layouts in hashlayout.go define what is hashed.

// Fingerprint returns a hash of a process spec. Two specs have the same fingerprint if Diff finds no difference
// between them.
func Fingerprint(spec *process.Spec) string {
	s := *Canonical([]*process.Spec{spec})[0]
	s.Program = ""
	s.Group = ""
	s.Index = 0
	s.User = ""
	if s.AutoServerURL {
		s.ServerURL = ""
	}
	var text bytes.Buffer
	writeCompact(&text, hashValue{value: reflect.ValueOf(s), layout: &layout{members: specMembers}})
	hash := fnv.New128a()
	hash.Write(text.Bytes())
	return hex.EncodeToString(hash.Sum(nil))
}

// HashGroup returns the SHA-256 of the effective configuration of a group. Neither comments nor the order of options
// change it.
func HashGroup(g Group) []byte {
	g.Specs = Canonical(g.Specs)
	hash := sha256.New()
	writeJSONLine(hash, groupValue(g))
	return hash.Sum(nil)
}

// HashGroups returns the SHA-256 of the effective configuration of some groups. Neither comments nor the order of
// sections and options change it.
func HashGroups(groups []Group) []byte {
	groups = slices.Clone(groups)
	slices.SortFunc(groups, func(a, b Group) int { return strings.Compare(a.Name, b.Name) })
	hash := sha256.New()
	for _, g := range groups {
		specs := Canonical(g.Specs)
		g.Specs = nil
		writeJSONLine(hash, groupValue(g))
		writeJSONLine(hash, hashValue{value: reflect.ValueOf(specs), layout: &layout{members: specMembers}})
	}
	return hash.Sum(nil)
}

func groupValue(g Group) hashValue {
	g.Pos = ini.Position{}
	g.Replicated = canonicalTemplates(g.Replicated)
	return hashValue{value: reflect.ValueOf(g), layout: &layout{members: groupMembers}}
}

// canonicalTemplates returns copies of the templates, sorted by program, without the fields that Equal ignores.
func canonicalTemplates(templates []*ReplicaTemplate) (all []*ReplicaTemplate) {
	for _, t := range templates {
		all = append(all, &ReplicaTemplate{
			Program:        t.Program,
			ReplicaOptions: t.ReplicaOptions,
			Version:        t.Version,
			First:          Canonical([]*process.Spec{t.First})[0],
			Source:         ReplicaSource{Options: t.Source.varyingOptions()},
		})
	}
	slices.SortFunc(all, func(a, b *ReplicaTemplate) int { return strings.Compare(a.Program, b.Program) })
	return all
}

// writeCompact writes the notation that Fingerprint hashes: Name{value} for each member that is not zero, and a comma
// before each element of a list.
func writeCompact(w *bytes.Buffer, h hashValue) {
	switch h.value.Kind() {
	case reflect.Pointer:
		if !h.value.IsNil() {
			writeCompact(w, h.dereference())
		}
	case reflect.Struct, reflect.Map:
		section := ""
		for _, m := range h.members() {
			if !m.layout.isUnlisted && m.isZero() {
				continue
			}
			if m.layout.section != section {
				section = switchSection(w, section, m.layout.section)
			}
			w.WriteString(cmp.Or(m.layout.compactName, m.layout.name) + "{")
			writeCompact(w, m)
			w.WriteString("}")
		}
		switchSection(w, section, "")
	case reflect.Slice, reflect.Array:
		for _, element := range h.elements() {
			w.WriteString(",")
			writeCompact(w, element)
		}
	default:
		fmt.Fprintf(w, "%#v", h.scalar())
	}
}

// switchSection closes the section named from, opens the section named to, and returns to. An empty name means
// no section.
func switchSection(w *bytes.Buffer, from, to string) string {
	if from != "" {
		w.WriteString("}")
	}
	if to != "" {
		w.WriteString(to + "{")
	}
	return to
}

func writeJSONLine(hash hash.Hash, h hashValue) {
	var text bytes.Buffer
	writeJSON(&text, h)
	text.WriteString("\n")
	hash.Write(text.Bytes())
}

// writeJSON writes the notation that HashGroup and HashGroups hash.
func writeJSON(w *bytes.Buffer, h hashValue) {
	switch kind := h.value.Kind(); {
	case (kind == reflect.Pointer || kind == reflect.Slice) && h.value.IsNil():
		w.WriteString("null")
	case kind == reflect.Pointer:
		writeJSON(w, h.dereference())
	case kind == reflect.Struct || kind == reflect.Map:
		w.WriteString("{")
		separator := ""
		for _, m := range h.members() {
			if m.layout.isOptional && m.isEmpty() {
				continue
			}
			w.WriteString(separator + `"` + m.layout.name + `":`)
			writeJSON(w, m)
			separator = ","
		}
		w.WriteString("}")
	case kind == reflect.Slice || kind == reflect.Array:
		w.WriteString("[")
		for i, element := range h.elements() {
			if i > 0 {
				w.WriteString(",")
			}
			writeJSON(w, element)
		}
		w.WriteString("]")
	default:
		w.Write(marshalForHash(h.scalar()))
	}
}

// marshalForHash returns the JSON form of strings, booleans, finite numbers, and lists and maps of those. A byte that
// is not UTF-8 becomes the escape sequence \ufffd, as in the stored hashes. json.Marshal writes the character itself.
func marshalForHash(value any) []byte {
	text, _ := json.Marshal(value) // Encoding these types cannot fail.
	if bytes.ContainsRune(text, utf8.RuneError) && !utf8.ValidString(fmt.Sprint(value)) {
		return bytes.ReplaceAll(text, []byte(string(utf8.RuneError)), []byte(`\ufffd`))
	}
	return text
}
