package draft

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/supvisors/supvisors/internal/process"
)

// Nested is the placeholder value of a mapping or a list. Notes do not show the content, which may contain
// secrets.
const Nested = "…"

// ParseYAML returns the document as a tree of settings, with aliases and merge keys resolved.
func ParseYAML(f Source) (*Setting, error) {
	var document yaml.Node
	// Invalid UTF-8 is replaced, because comments may be in a legacy encoding.
	err := yaml.Unmarshal([]byte(strings.ToValidUTF8(f.Text(), "?")), &document)
	if err == nil {
		// Decoding detects duplicate keys, recursive aliases and excessive alias expansion.
		err = document.Decode(new(any))
	}
	if err != nil {
		reason := strings.TrimPrefix(OneLine(err.Error()), "yaml: ")
		line := 1
		reason = strings.TrimPrefix(reason, "unmarshal errors: ")
		if _, err := fmt.Sscanf(reason, "line %d:", &line); err == nil {
			_, reason, _ = strings.Cut(reason, ": ")
		}
		return nil, fmt.Errorf("%s:%d: the file is not valid YAML: %s. Correct it", f.Path, line, reason)
	}
	root := &Setting{File: f.Path, Line: 1}
	if len(document.Content) > 0 {
		root.fillFromYAML(document.Content[0])
	}
	return root, root.checkValues()
}

func (s *Setting) fillFromYAML(node *yaml.Node) {
	child := func(name string, line int, node *yaml.Node) *Setting {
		c := &Setting{File: s.File, Line: line, Name: name}
		c.fillFromYAML(node)
		return c
	}
	switch node.Kind {
	case yaml.AliasNode:
		s.fillFromYAML(node.Alias)
	case yaml.SequenceNode:
		s.Value = Nested
		for _, item := range node.Content {
			s.Children = append(s.Children, child("", item.Line, item))
		}
	case yaml.MappingNode:
		s.Value = Nested
		var merged Settings
		for pair := range slices.Chunk(node.Content, 2) {
			if c := child(pair[0].Value, pair[0].Line, pair[1]); pair[0].Tag != "!!merge" {
				s.Children = append(s.Children, c)
			} else {
				merged = append(Settings{c}, c.Children.Named("")...)
			}
		}
		present := s.Children.LastByName()
		for _, mapping := range merged {
			for _, c := range mapping.Children {
				if c.Name != "" && present[c.Name] == nil {
					present[c.Name] = c
					s.Children = append(s.Children, c)
				}
			}
		}
	default:
		if node.Tag != "!!null" {
			s.Value = node.Value
		}
	}
}

// ParseJSON returns the document as a tree of settings. The YAML parser is not used, because it lacks some JSON
// escapes.
func ParseJSON(f Source) (*Setting, error) {
	text := f.Text()
	if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(text), new(json.RawMessage))); ok {
		return nil, fmt.Errorf("%s:%d: the file is not valid JSON: %v. Correct it", f.Path,
			1+strings.Count(text[:max(syntax.Offset-1, 0)], "\n"), syntax)
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	line, counted := 1, int64(0)
	next := func() json.Token {
		// Token cannot fail, because the text has already been validated.
		token, _ := decoder.Token()
		line, counted = line+strings.Count(text[counted:decoder.InputOffset()], "\n"), decoder.InputOffset()
		return token
	}
	var read func(named bool) *Setting
	read = func(named bool) *Setting {
		token := next()
		s := &Setting{File: f.Path, Line: line}
		if named {
			s.Name, token = fmt.Sprint(token), next()
		}
		if bracket, opens := token.(json.Delim); opens {
			for s.Value = Nested; decoder.More(); {
				s.Children = append(s.Children, read(bracket == '{'))
			}
			next()
		} else if token != nil {
			s.Value = fmt.Sprint(token)
		}
		return s
	}
	root := read(false)
	return root, root.checkValues()
}

// checkValues rejects characters that a JSON or YAML escape can produce, but a configuration file cannot
// contain.
func (s *Setting) checkValues() error {
	if strings.ContainsAny(s.Name+s.Value, "\x00\r") {
		return s.Errorf("the value has a NUL or a carriage return, which supervisord.conf cannot hold. Remove it")
	}
	for _, c := range s.Children {
		if err := c.checkValues(); err != nil {
			return err
		}
	}
	return nil
}

// Items returns the children of s, or nil if s is nil.
func (s *Setting) Items() Settings {
	if s == nil {
		return nil
	}
	return s.Children
}

// Without returns a copy of the list without a setting.
func (all Settings) Without(one *Setting) Settings {
	return slices.DeleteFunc(slices.Clone(all), func(s *Setting) bool { return s == one })
}

// Flatten replaces each mapping named in parents with its children, which are renamed to PARENT.CHILD.
func (all Settings) Flatten(parents string) (flat Settings) {
	for _, s := range all {
		if !Among(s.Name, parents) || s.Children == nil {
			flat = append(flat, s)
			continue
		}
		for _, c := range s.Children {
			c.Name = s.Name + "." + c.Name
		}
		flat = append(flat, s.Children.Flatten(parents)...)
	}
	return flat
}

// Words returns the items of a list setting, or the words of a text setting.
func (s *Setting) Words() (words []string) {
	if s.Or("") != Nested {
		words, err := process.SplitCommand(s.Or(""))
		if err != nil {
			s.LeaveOut("%v. Write the words as a list", err)
		}
		return words
	}
	for _, item := range s.Children {
		words = append(words, item.Value)
	}
	return words
}

// Number returns the value of a setting, or the default if it has none that is valid.
func (s *Setting) Number(fallback int) int {
	n, err := strconv.Atoi(s.Or(strconv.Itoa(fallback)))
	if err != nil {
		s.LeaveOut("the value is not a whole number, so %d is used. Write a number", fallback)
		return fallback
	}
	return n
}

// HasKey reports whether a line begins with a key of YAML at the top level.
func (f Source) HasKey(key string) bool {
	return slices.ContainsFunc(f.Lines, func(line string) bool {
		before, _, _ := strings.Cut(line, "#")
		return strings.TrimRight(before, " \t") == key+":"
	})
}
