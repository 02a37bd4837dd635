package lint

import (
	"path"
	"regexp"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// cut is a line of a value that a comment ends.
type cut struct {
	kept string // what is left of the line
	sign string // ; or #
	text string // the comment behind the sign
}

// cuts returns the lines of an option that end with a comment. Only the file has the comments.
func (s *section) cuts(key string) (found []cut) {
	v, _, ok := config.Lookup(s.doc, s.name, key)
	lines := s.lines(v.Pos.File)
	if !ok || v.Pos.Line < 1 || v.Pos.Line > len(lines) {
		return nil
	}
	lines = lines[v.Pos.Line-1:]
	for i, line := range lines {
		if i > 0 && strings.TrimSpace(line) != "" && indentation(line) <= indentation(lines[0]) {
			break
		}
		if at := strings.IndexAny(line, "=:"); i == 0 && at >= 0 {
			line = line[at+1:]
		}
		if c, ok := cutOf(line); ok {
			found = append(found, c)
		}
	}
	return found
}

func indentation(line string) int { return len(line) - len(strings.TrimLeft(line, " \t")) }

// cutOf splits one line of a value as the parser does.
func cutOf(line string) (cut, bool) {
	if !strings.ContainsAny(line, ";#") {
		return cut{}, false
	}
	doc, err := ini.Parse("", "[x]\nx="+line)
	if err != nil {
		return cut{}, false
	}
	v, _ := doc.Lookup("x", "x")
	_, rest, _ := strings.Cut(line, v.Text)
	rest = strings.TrimSpace(rest)
	if rest == "" {
		return cut{}, false
	}
	return cut{kept: v.Text, sign: rest[:1], text: rest[1:]}, true
}

// unclosedBy returns the sign of a comment that begins between the quotes of a value, "" for none.
func (s *section) unclosedBy(key string) string {
	for _, c := range s.cuts(key) {
		if _, err := ini.Split(c.kept); err != nil {
			return c.sign
		}
	}
	return ""
}

// furtherCommand matches a comment that can only be the next command of a line for a shell.
var furtherCommand = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\s*(\.{0,2}/\S|(exit|sleep) \d+\s*$|(cd|rm|source|kill|exec|sh|bash|python3?|php|node) ([-./~$]|\S+\.(py|php|js|sh)\b)|` +
		`echo ["'$])|&&|\|\||2>&1|>\s*/dev/null`)
})

// fragment matches a comment that can only be the rest of an address or a colour.
var fragment = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(/\S*|!\S*|[0-9a-fA-F]{6})$`) })

// commented finds a command whose end has become a comment.
func (p *program) commented() bool {
	for _, c := range p.cuts(p.key) {
		kept := strings.Fields(c.kept)
		if len(kept) == 0 {
			continue // a line that is a comment
		}
		address := strings.Contains(kept[len(kept)-1], "://") && !strings.ContainsAny(c.text, " \t") && c.text != ""
		echo := path.Base(kept[0]) == "echo" && strings.HasPrefix(strings.TrimSpace(c.text), "echo ")
		if c.sign == ";" && (echo || furtherCommand().MatchString(c.text)) ||
			c.sign == "#" && (address || fragment().MatchString(c.text)) {
			return p.warn(p.key,
				"the command ends before %s, as a %s after a blank begins a comment: leave out the blank, or put the line into a script",
				strings.TrimSpace(c.sign+c.text), c.sign)
		}
	}
	return false
}
