package lint

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// checkIndentation looks for indented options in all sections.
func checkIndentation(_ context.Context, s *source) {
	for _, name := range s.doc.Sections() {
		s.section(name).checkIndentation()
	}
}

// checkIndentation warns of each option that is indented, and so has become a part of the value above it. The warning
// quotes no value.
func (s *section) checkIndentation() {
	for _, key := range s.doc.Keys(s.name) {
		v, _ := s.doc.Lookup(s.name, key)
		for _, option := range indentedOptions(s.name, key, v.Text) {
			s.warn(key, "the indented line with %s continues the value of %s, and is not read as an option: "+
				"remove the indentation", option, key)
		}
	}
}

// indentedOptions returns the options of the section with which continuation lines of a value begin.
func indentedOptions(section, key, value string) (options []string) {
	offset := 0
	for line := range strings.Lines(value) {
		above := strings.TrimSpace(value[:offset])
		isFirst := offset == 0
		offset += len(line)
		end := strings.IndexAny(line, "=:")
		if isFirst || end < 0 {
			continue
		}
		name := strings.TrimSpace(line[:end])
		if !config.IsOption(section, name) {
			continue
		}
		_, err := process.SplitCommand(above)
		isQuoted := err != nil && strings.ContainsAny(above, `"'`)
		isVariable := key == "environment" && (above == "" || strings.HasSuffix(above, ","))
		if !isQuoted && !isVariable {
			options = append(options, name)
		}
	}
	return options
}
