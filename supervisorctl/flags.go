package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/supvisors/supvisors/internal/service/when"
	"github.com/supvisors/supvisors/rpc"
)

// flag is an option of a command. It may stand before or behind the names, and is a member of what the daemon is asked.
type flag struct {
	long   string
	short  string // one letter; "" for none
	kind   rpc.Kind
	values string // that it may have, with a blank between them; "" for any
	mine   bool   // the daemon is not told of it
}

// The flags that several commands have.
var (
	outputFlag  = flag{long: "output", short: "o", kind: rpc.String, values: "json", mine: true}
	wideFlag    = flag{long: "output", short: "o", kind: rpc.String, values: "json wide", mine: true}
	nodesFlag   = flag{long: "nodes", kind: rpc.String} // has a command asked of several nodes, whose answers are one
	numberFlag  = flag{long: "n", short: "n", kind: rpc.Int}
	sinceFlag   = flag{long: "since", kind: rpc.String}
	untilFlag   = flag{long: "until", kind: rpc.String}
	utcFlag     = flag{long: "utc", kind: rpc.Boolean, mine: true}
	yesFlag     = flag{long: "yes", short: "y", kind: rpc.Boolean, mine: true}
	rollingFlag = flag{long: "rolling", kind: rpc.Boolean} // has a command take one process after the other
)

// invocation is a command with what the user wrote behind it.
type invocation struct {
	*command
	names    []string       // the words that are no flags
	given    map[string]any // the flags by their long names
	members  rpc.Map        // those that the daemon is told
	strategy int            // the number of the first word, if that is a strategy
}

// is reports whether a flag without a value was given.
func (in *invocation) is(long string) bool { return in.given[long] == true }

// text returns the value of a flag, "" when it was not given.
func (in *invocation) text(long string) string {
	text, _ := in.given[long].(string)
	return text
}

// parse reads the words behind a command. Those of Supervisor and Supvisors have words of their own that begin with a dash, so that only the flags of
// the table are taken out there.
func (cmd *command) parse(args []string) (*invocation, error) {
	in := &invocation{command: cmd, given: map[string]any{}}
	for i := 0; i < len(args); i++ {
		word := args[i]
		one, value, attached := findFlag(cmd.flags, word)
		switch {
		case one != nil:
		case cmd.handsOn:
			in.names = args[i:]
			return in, nil
		case cmd.family == ours && word == "--":
			in.names = append(in.names, args[i+1:]...)
			return in, in.localTimes()
		case cmd.family == ours && len(word) > 1 && word[0] == '-':
			return nil, fmt.Errorf("option %s not recognized", word)
		default:
			in.names = append(in.names, word)
			continue
		}
		if one.kind == rpc.Boolean {
			if attached {
				return nil, fmt.Errorf("option %s takes no value", word)
			}
			in.set(one, true)
			continue
		}
		if !attached {
			if i++; i == len(args) {
				return nil, fmt.Errorf("option %s requires argument", word)
			}
			value = args[i]
		}
		switch n, err := strconv.Atoi(value); {
		case one.values != "" && !slices.Contains(strings.Fields(one.values), value):
			return nil, fmt.Errorf("-%s: there is no %s", one.short, value)
		case one.kind != rpc.Int:
			in.set(one, value)
		case err != nil || n < 0:
			return nil, fmt.Errorf("%s: %q is no number", word, value)
		default:
			in.set(one, n)
		}
	}
	return in, in.localTimes()
}

func (in *invocation) set(one *flag, value any) {
	in.given[one.long] = value
	in.members = slices.DeleteFunc(in.members, func(m rpc.Member) bool { return m.Name == one.long }) // the last one counts
	if !one.mine {
		in.members = append(in.members, rpc.Member{Name: one.long, Value: value})
	}
}

// findFlag returns the flag that a word is, with the value that is attached to it: --since=2h, -n5.
func findFlag(known []flag, word string) (one *flag, value string, attached bool) {
	for i := range known {
		one := &known[i]
		if long, ok := strings.CutPrefix(word, "--"); ok {
			name, value, attached := strings.Cut(long, "=")
			if name == one.long {
				return one, value, attached
			}
		} else if rest, ok := strings.CutPrefix(word, "-"+one.short); ok && one.short != "" {
			return one, strings.TrimPrefix(rest, "="), rest != ""
		}
	}
	return nil, "", false
}

// localTimes reads moments here: the daemon may live in another time zone.
func (in *invocation) localTimes() error {
	var since time.Time
	for _, name := range []string{"since", "until"} {
		i := slices.IndexFunc(in.members, func(m rpc.Member) bool { return m.Name == name })
		if i < 0 {
			continue
		}
		t, err := when.End(in.text(name), since, time.Now())
		if err != nil {
			return fmt.Errorf("--%s: %w", name, err)
		}
		if t.Before(since) {
			return fmt.Errorf("--until %s is before --since %s", in.text("until"), in.text("since"))
		}
		in.members[i].Value, since = t.Format(time.RFC3339Nano), t
	}
	return nil
}

// quoteWords makes words a line that is taken apart into them again.
func quoteWords(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = word
		if word == "" || strings.ContainsFunc(word, unicode.IsSpace) || strings.ContainsAny(word, `'"\`) {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'"'"'`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}

// visible shows control characters as what they are, those that turn the direction of writing too, so that text of others stays text on a terminal.
func visible(text string) string {
	var b strings.Builder
	for _, r := range strings.ToValidUTF8(text, "\uFFFD") {
		switch {
		case unicode.Is(unicode.Bidi_Control, r):
			fmt.Fprintf(&b, `\u%04x`, r)
		case r != '\t' && unicode.IsControl(r):
			fmt.Fprintf(&b, `\x%02x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}
