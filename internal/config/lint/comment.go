package lint

import (
	"path"
	"regexp"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// inlineComment is a line of an option value that ends in a comment.
type inlineComment struct {
	kept string // kept is the part of the value before the comment.
	sign string // sign is ";" or "#".
	text string // text is the comment after the sign.
}

// inlineComments returns the lines of an option that end in a comment. It reads the file, because the parser
// drops comments.
func (s *section) inlineComments(key string) (found []inlineComment) {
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
		if c, ok := splitInlineComment(line); ok {
			found = append(found, c)
		}
	}
	return found
}

func indentation(line string) int { return len(line) - len(strings.TrimLeft(line, " \t")) }

// splitInlineComment splits a line into value and comment, exactly as the INI parser does.
func splitInlineComment(line string) (inlineComment, bool) {
	if !strings.ContainsAny(line, ";#") {
		return inlineComment{}, false
	}
	doc, err := ini.Parse("", "[x]\nx="+line)
	if err != nil {
		return inlineComment{}, false
	}
	v, _ := doc.Lookup("x", "x")
	_, rest, _ := strings.Cut(line, v.Text)
	rest = strings.TrimSpace(rest)
	if rest == "" {
		return inlineComment{}, false
	}
	return inlineComment{kept: v.Text, sign: rest[:1], text: rest[1:]}, true
}

// unclosedBy returns the character (";" or "#") that starts a comment inside a quoted value, or "" if there is
// none.
func (s *section) unclosedBy(key string) string {
	for _, c := range s.inlineComments(key) {
		if _, err := process.SplitCommand(c.kept); err != nil {
			return c.sign
		}
	}
	return ""
}

// furtherCommand matches comment text that is clearly the next command of a shell command line.
var furtherCommand = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\s*(\.{0,2}/\S|(exit|sleep) \d+\s*$|(cd|rm|source|kill|exec|sh|bash|python3?|php|node) ([-./~$]|\S+\.(py|php|js|sh)\b)|` +
		`echo ["'$])|&&|\|\||2>&1|>\s*/dev/null`)
})

// fragment matches comment text that is clearly a URL fragment or a hex color.
var fragment = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(/\S*|!\S*|[0-9a-fA-F]{6})$`) })

// checkTruncatedByComment warns about a command whose end was accidentally parsed as an INI comment.
func (p *program) checkTruncatedByComment() bool {
	for _, c := range p.inlineComments(p.key) {
		kept := strings.Fields(c.kept)
		if len(kept) == 0 {
			continue // The whole line is a comment.
		}
		address := strings.Contains(kept[len(kept)-1], "://") && !strings.ContainsAny(c.text, " \t") && c.text != ""
		echo := path.Base(kept[0]) == "echo" && strings.HasPrefix(strings.TrimSpace(c.text), "echo ")
		if c.sign == ";" && (echo || furtherCommand().MatchString(c.text)) ||
			c.sign == "#" && (address || fragment().MatchString(c.text)) {
			return p.warn(p.key,
				"the command ends before %s, as a %s after a space begins a comment: leave out the space, "+
					"or put the line into a script",
				strings.TrimSpace(c.sign+c.text), c.sign)
		}
	}
	return false
}
