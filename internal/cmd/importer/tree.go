package importer

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// nested is the value of a mapping or a list. Notes do not repeat its content, which can have secrets.
const nested = "…"

// parseYAML returns the document as a tree of settings, with aliases and merge keys resolved.
func parseYAML(f source) (*setting, error) {
	var document yaml.Node
	err := yaml.Unmarshal([]byte(strings.ToValidUTF8(f.text(), "?")), &document) // comments can have a code page
	if err == nil {
		err = document.Decode(new(any)) // finds repeated keys, and aliases that contain themselves or explode
	}
	if err != nil {
		reason, line := strings.TrimPrefix(oneLine(err.Error()), "yaml: "), 1
		reason = strings.TrimPrefix(reason, "unmarshal errors: ")
		if _, err := fmt.Sscanf(reason, "line %d:", &line); err == nil {
			_, reason, _ = strings.Cut(reason, ": ")
		}
		return nil, fmt.Errorf("%s:%d: the file is not valid YAML: %s. Correct it", f.path, line, reason)
	}
	root := &setting{file: f.path, line: 1}
	if len(document.Content) > 0 {
		root.fillFromYAML(document.Content[0])
	}
	return root, root.checkValues()
}

func (s *setting) fillFromYAML(node *yaml.Node) {
	child := func(name string, line int, node *yaml.Node) *setting {
		c := &setting{file: s.file, line: line, name: name}
		c.fillFromYAML(node)
		return c
	}
	switch node.Kind {
	case yaml.AliasNode:
		s.fillFromYAML(node.Alias)
	case yaml.SequenceNode:
		s.value = nested
		for _, item := range node.Content {
			s.children = append(s.children, child("", item.Line, item))
		}
	case yaml.MappingNode:
		s.value = nested
		var merged settings
		for pair := range slices.Chunk(node.Content, 2) {
			if c := child(pair[0].Value, pair[0].Line, pair[1]); pair[0].Tag != "!!merge" {
				s.children = append(s.children, c)
			} else {
				merged = append(settings{c}, c.children.named("")...)
			}
		}
		present := s.children.lastByName()
		for _, mapping := range merged {
			for _, c := range mapping.children {
				if c.name != "" && present[c.name] == nil {
					present[c.name] = c
					s.children = append(s.children, c)
				}
			}
		}
	default:
		if node.Tag != "!!null" {
			s.value = node.Value
		}
	}
}

// parseJSON returns the document as a tree of settings. YAML would do, but it lacks some escapes of JSON.
func parseJSON(f source) (*setting, error) {
	text := f.text()
	if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(text), new(json.RawMessage))); ok {
		return nil, fmt.Errorf("%s:%d: the file is not valid JSON: %v. Correct it, and remove any comments", f.path,
			1+strings.Count(text[:max(syntax.Offset-1, 0)], "\n"), syntax)
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	line, counted := 1, int64(0)
	next := func() json.Token {
		token, _ := decoder.Token() // the text is valid
		line, counted = line+strings.Count(text[counted:decoder.InputOffset()], "\n"), decoder.InputOffset()
		return token
	}
	var read func(named bool) *setting
	read = func(named bool) *setting {
		token := next()
		s := &setting{file: f.path, line: line}
		if named {
			s.name, token = fmt.Sprint(token), next()
		}
		if bracket, opens := token.(json.Delim); opens {
			for s.value = nested; decoder.More(); {
				s.children = append(s.children, read(bracket == '{'))
			}
			next()
		} else if token != nil {
			s.value = fmt.Sprint(token)
		}
		return s
	}
	root := read(false)
	return root, root.checkValues()
}

// checkValues refuses characters that only an escape can put into a tree, and that no configuration can hold.
func (s *setting) checkValues() error {
	if strings.ContainsAny(s.name+s.value, "\x00\r") {
		return s.errorf("the value has a NUL or a carriage return, which supervisord.conf cannot hold. Remove it")
	}
	for _, c := range s.children {
		if err := c.checkValues(); err != nil {
			return err
		}
	}
	return nil
}

// items returns the children of a setting, which can be nil.
func (s *setting) items() settings {
	if s == nil {
		return nil
	}
	return s.children
}

func (all settings) without(one *setting) settings {
	return slices.DeleteFunc(slices.Clone(all), func(s *setting) bool { return s == one })
}

// flatten replaces the mappings that are in a list by their children, named PARENT.CHILD.
func (all settings) flatten(parents string) (flat settings) {
	for _, s := range all {
		if !among(s.name, parents) || s.children == nil {
			flat = append(flat, s)
			continue
		}
		for _, c := range s.children {
			c.name = s.name + "." + c.name
		}
		flat = append(flat, s.children.flatten(parents)...)
	}
	return flat
}

// words reads a list, or a text with words.
func (s *setting) words() (words []string) {
	if s.or("") != nested {
		words, err := ini.Split(s.or(""))
		if err != nil {
			s.leaveOut("%v. Write the words as a list", err)
		}
		return words
	}
	for _, item := range s.children {
		words = append(words, item.value)
	}
	return words
}

// number returns the value of a setting, or the default if it has none that is valid.
func (s *setting) number(fallback int) int {
	n, err := strconv.Atoi(s.or(strconv.Itoa(fallback)))
	if err != nil {
		s.leaveOut("the value is no whole number, so %d counts. Write a number", fallback)
		return fallback
	}
	return n
}

// hasKey reports whether a line begins with a key of YAML at the top level.
func (f source) hasKey(key string) bool {
	return slices.ContainsFunc(f.lines, func(line string) bool {
		before, _, _ := strings.Cut(line, "#")
		return strings.TrimRight(before, " \t") == key+":"
	})
}
