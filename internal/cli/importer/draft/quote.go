package draft

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// In option values, the marker byte percent starts an expansion by the daemon, while % is an ordinary
// character. No source file can contain the marker byte.
const (
	percent       = "\x00"
	ProcessNumber = percent + "(process_num)d"
	HostName      = percent + "(host_node_name)s"
)

// Letters are the letters of ASCII.
const Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

// Digits are the decimal digits, in their order.
const Digits = "0123456789"

// ConsistsOf reports whether text is not empty and contains only the given characters.
func ConsistsOf(text, characters string) bool {
	return text != "" && strings.Trim(text, characters) == ""
}

// IsPlainWord reports whether a word needs no quotes.
func IsPlainWord(word string) bool { return ConsistsOf(word, Letters+Digits+"_@%+=:,./-") }

// IsVariableName reports whether a shell accepts a name for a variable.
func IsVariableName(name string) bool {
	return ConsistsOf(name, Letters+Digits+"_") && !ConsistsOf(name[:1], Digits)
}

// Quote quotes a word for both the daemon and a shell. It uses double quotes only if escape will not have to
// insert a filler, because the filler for commands works only inside single quotes.
func Quote(word string) string {
	switch {
	case IsPlainWord(word):
		return word
	case strings.Contains(word, "'") && !strings.ContainsAny(word, "\"\\$`!;#%\n"):
		return `"` + word + `"`
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// JoinWords quotes words and joins them to a command line.
func JoinWords(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = Quote(word)
	}
	return strings.Join(quoted, " ")
}

// shellWords are keywords and built-in commands. exec cannot run them, or runs a file that behaves differently.
const shellWords = `. : alias break case cd command continue coproc declare echo eval exec exit export for hash if kill
	let local printf pwd read readonly return set shift source test time trap type ulimit umask unset until wait while`

// execLine rewrites a shell line that is one simple command, so that the command replaces the shell.
func execLine(line string) (rewritten string, simple bool) {
	if strings.ContainsAny(strings.ReplaceAll(line, ">&", ""), ";&|()`\n") {
		return line, false
	}
	for rest := line; ; {
		word, after, _ := strings.Cut(rest, " ")
		if !IsPlainWord(word) || Among(word, shellWords) {
			return line, word == "exec"
		}
		if !strings.Contains(word, "=") {
			return line[:len(line)-len(rest)] + "exec " + rest, true
		}
		rest = after
	}
}

// ShellCommand returns a command that runs line as the shell would. setup is optional shell code that must end
// with a semicolon. If line only names an executable and plain arguments, the command runs it without a shell.
func ShellCommand(shell, setup, line string) string {
	words := strings.FieldsFunc(line, func(r rune) bool { return r == ' ' })
	isPlain := setup == "" && strings.HasPrefix(line, "/") && IsPlainWord(strings.Join(words, ""))
	if isPlain && isBourneShell(shell) && runsWithoutShell(words[0]) {
		return JoinWords(words...)
	}
	return CommandInShell(shell, setup, line)
}

// CommandInShell is like ShellCommand, but always starts the shell.
func CommandInShell(shell, setup, line string) string {
	if isBourneShell(shell) {
		line, _ = execLine(line)
	}
	return JoinWords(shell, "-c", setup+line)
}

func isBourneShell(path string) bool { return Among(filepath.Base(path), "sh bash dash ash ksh zsh") }

// runsWithoutShell reports whether the kernel is known to execute a file. A script without #! needs a shell.
func runsWithoutShell(path string) bool {
	if !IsFile(path) {
		return false
	}
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	magic, _ := io.ReadAll(io.LimitReader(file, 4))
	return string(magic) == "\x7fELF" || strings.HasPrefix(string(magic), "#!")
}

// ServerCommand is ShellCommand for a program with kill_tree. It adds a trap that makes the shell wait for its
// children after the stop signal. Otherwise the shell would exit first, and the daemon would kill the children
// in the middle of their shutdown.
func ServerCommand(shell, setup, line string) string {
	if _, simple := execLine(line); !simple {
		setup = "trap exit INT TERM; " + setup
	}
	return ShellCommand(shell, setup, line)
}

// escape encodes a value so that the daemon's INI parser reads it unchanged. The parser drops comments that
// start with " ;" or " #" and blanks at the ends of lines, and has no escapes for them. So escape protects
// those characters by inserting filler, a text that expands to nothing.
func escape(value, filler string) string {
	var b strings.Builder
	last := '\n'
	for _, r := range value {
		blank, afterBlank := isBlank(r), isBlank(last)
		if afterBlank && (r == ';' || r == '#' || r == '\n') || last == '\n' && blank {
			b.WriteString(filler)
		}
		last = r
		switch r {
		case '%':
			b.WriteString("%%")
		case 0:
			b.WriteByte('%')
		case '\n':
			b.WriteString("\n    ")
		default:
			b.WriteRune(r)
		}
	}
	if value != "" && isBlank(last) {
		b.WriteString(filler)
	}
	// The INI parser expands %(here)s before it unescapes %%, so the sequence must be broken up.
	return strings.ReplaceAll(b.String(), "%%(here)s", "%%"+filler+"(here)s")
}

// isBlank reports whether Python, and therefore the daemon's INI parser, treats r as white space.
func isBlank(r rune) bool { return unicode.IsSpace(r) || r >= 0x1c && r <= 0x1f }

const (
	commandFiller = "''"                 // closes a single-quoted string and opens the next
	textFiller    = "%(program_name).0s" // expands to the empty string
)

// FitsEnvironment reports whether the environment option can express a variable. If not, each command must set
// it.
func FitsEnvironment(name, value string) bool {
	_, fits := variable{name: name, value: value}.pair()
	return fits
}

// pair formats a variable for the environment option. It reports false if the option cannot express the
// variable's name or its mix of quotes.
func (v variable) pair() (string, bool) {
	for _, mark := range []string{`"`, `'`} {
		text := v.name + "=" + mark + v.value + mark
		pairs, err := ini.Pairs(text)
		unchanged := err == nil && len(pairs) == 1 && pairs[0] == ini.Pair{Key: v.name, Value: v.value}
		if unchanged && !strings.Contains(v.value, mark) {
			return text, true
		}
	}
	return "", false
}
