package systemd

import (
	"path/filepath"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// splitUnitWords splits a value as systemd does: blanks separate, quotes group, and the escapes of C work everywhere.
// A quote that nothing closes is an ordinary character.
func splitUnitWords(text string) (words []string) {
	var word []byte
	var mark byte
	begun := false
	for text += " "; text != ""; {
		c, rest := text[0], text[1:]
		switch {
		case c == '\\':
			var decoded string
			decoded, rest = cutEscape(text)
			word = append(word, decoded...)
			begun = true
		case mark != 0 && c == mark:
			mark = 0
		case mark == 0 && (c == '"' || c == '\'') && strings.IndexByte(rest, c) >= 0:
			mark = c
			begun = true
		case (mark != 0 && rest != "") || c != ' ' && c != '\t':
			word = append(word, c)
			begun = true
		case begun:
			words = append(words, string(word))
			word = nil
			begun = false
		}
		text = rest
	}
	return words
}

// cutEscape decodes the escape that begins a text. One that systemd does not know keeps its backslash.
func cutEscape(text string) (decoded, rest string) {
	switch {
	case strings.HasPrefix(text, `\s`):
		return " ", text[2:]
	case strings.HasPrefix(text, `\'`):
		return "'", text[2:]
	}
	r, multibyte, rest, err := strconv.UnquoteChar(text, '"')
	switch {
	case err != nil || r == 0:
		return `\`, text[1:]
	case multibyte:
		return string(r), rest
	}
	return string([]byte{byte(r)}), rest
}

// words returns the words of a setting, with its specifiers replaced.
func (u *unit) words(s *draft.Setting) []string {
	words := splitUnitWords(s.Or(""))
	for i, word := range words {
		fit := strings.ToValidUTF8(strings.ReplaceAll(word, "\r", ""), "")
		words[i] = u.expand(fit, s)
		if fit != word {
			s.Differ("supervisord.conf cannot hold a carriage return or bytes that are not UTF-8. Use a script")
		}
	}
	return words
}

// expand replaces the specifiers in a part of a setting.
func (u *unit) expand(text string, s *draft.Setting) string {
	var b strings.Builder
	for {
		before, after, _ := strings.Cut(text, "%")
		if after == "" {
			return b.String() + text
		}
		value, known := u.specifier(after[0])
		if !known {
			value = "%" + after[:1]
			if draft.ConsistsOf(after[:1], draft.Letters) {
				s.Differ("%s has no counterpart and stays as it is. Write its value instead", value)
			}
		}
		b.WriteString(before + value)
		text = after[1:]
	}
}

// specifier returns the value of a specifier of systemd.unit(5).
func (u *unit) specifier(letter byte) (string, bool) {
	prefix, instance, _ := strings.Cut(u.stem(), "@")
	unescape := func(name string) string {
		return strings.Join(splitUnitWords(strings.ReplaceAll(name, "-", "/")), " ")
	}
	// The specifiers of the user are those of the service manager, whatever User says.
	manager := u.manager.Account
	values := map[byte]string{
		'%': "%", 'n': u.name, 'N': u.stem(), 'p': prefix, 'P': unescape(prefix), 'i': instance,
		'I': unescape(instance),
		'j': prefix[strings.LastIndex(prefix, "-")+1:], 'f': "/" + unescape(instance), 'H': draft.HostName,
		'h': manager.HomeDir, 'u': manager.Username, 'U': manager.Uid, 'G': manager.Gid, 'T': "/tmp", 'V': "/var/tmp",
		'y': draft.Absolute(u.path), 'Y': filepath.Dir(draft.Absolute(u.path)),
		't': "/run", 'S': "/var/lib", 'C': "/var/cache", 'L': "/var/log", 'E': "/etc",
	}
	if u.isPersonal() {
		home := manager.HomeDir
		values['t'], values['C'], values['E'] = "/run/user/"+manager.Uid, home+"/.cache", home+"/.config"
		values['S'], values['L'] = home+"/.local/state", home+"/.local/state/log"
	}
	value, known := values[letter]
	return value, known
}
