package ctl

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/supvisors/supvisors/internal/timespec"
	"github.com/supvisors/supvisors/rpc"
)

// flag is an option of a command. It may stand before or behind the names, and is a member of what the daemon is asked.
type flag struct {
	long   string
	short  string // one letter; "" for none
	kind   rpc.Kind
	values string // that it may have, with a blank between them; "" for any
	mine   bool   // the daemon is not told of it
	value  string // the placeholder for the value in the help
	about  string // the explanation in the help
	// isList is set if the value is a list with commas that narrows what the command does. Repeating the flag extends
	// the list. An empty list is refused, because it usually comes from an unset variable of a script.
	isList bool
}

// The flags that several commands have.
var (
	helpFlag = flag{
		long:  "help",
		short: "h",
		kind:  rpc.Boolean,
		mine:  true,
		about: "print this help and do nothing else",
	}
	outputFlag = flag{
		long:   "output",
		short:  "o",
		kind:   rpc.String,
		values: "json",
		mine:   true,
		value:  "json",
		about:  "print JSON",
	}
	wideFlag = flag{
		long:   "output",
		short:  "o",
		kind:   rpc.String,
		values: "json wide",
		mine:   true,
		value:  "json|wide",
		about:  "print JSON, or more columns",
	}
	nodesFlag = flag{
		long:   "nodes",
		kind:   rpc.String,
		value:  "NODES",
		isList: true,
		about:  "run on these nodes: all, or nicks separated by commas",
	}
	numberFlag = flag{long: "n", short: "n", kind: rpc.Int, value: "N", about: "show only the newest N entries"}
	sinceFlag  = flag{
		long:  "since",
		kind:  rpc.String,
		value: "TIME",
		about: "begin at this time, such as 2h (ago), 10:32 or 2026-01-31",
	}
	untilFlag   = flag{long: "until", kind: rpc.String, value: "TIME", about: "end at this time"}
	utcFlag     = flag{long: "utc", kind: rpc.Boolean, mine: true, about: "print times in UTC"}
	yesFlag     = flag{long: "yes", short: "y", kind: rpc.Boolean, mine: true, about: "do not ask for confirmation"}
	rollingFlag = flag{
		long:  "rolling",
		kind:  rpc.Boolean,
		about: "take one process after the other, and stop at the first failure",
	}
	expiresFlag = flag{
		long:  "expires",
		kind:  rpc.String,
		value: "DURATION",
		about: "how long the token is valid, such as 1h or 30d",
	}
)

// The flags of single commands.
var (
	byFlag            = flag{long: "by", kind: rpc.String, value: "USER", about: "show only what this user did"}
	followRecordsFlag = flag{long: "follow", short: "f", kind: rpc.Boolean, mine: true, about: "wait for new records"}
	clientFlag        = flag{long: "client", kind: rpc.Boolean, about: "print the version of supervisorctl instead"}
	usesFlag          = flag{long: "uses", kind: rpc.Int, value: "N", about: "how many hosts may join with the token"}
	noWaitFlag        = flag{long: "no-wait", kind: rpc.Boolean, about: "do not wait until the programs have moved"}
	allowActionsFlag  = flag{
		long:  "allow-actions",
		kind:  rpc.Boolean,
		mine:  true,
		about: "also offer the commands that change something",
	}

	logsFlags = []flag{outputFlag, nodesFlag, numberFlag,
		{long: "grep", kind: rpc.String, value: "REGEX", about: "show only the lines that match"},
		{long: "stdout", kind: rpc.Boolean, about: "show only standard output"},
		{long: "stderr", kind: rpc.Boolean, about: "show only standard error"},
		{long: "follow", short: "f", kind: rpc.Boolean, about: "wait for new lines"},
		{long: "time", short: "t", kind: rpc.Boolean, mine: true, about: "print the time of each line"},
		{long: "no-prefix", kind: rpc.Boolean, mine: true, about: "omit the node and the process"},
		sinceFlag, untilFlag, utcFlag}
)

// invocation is a command with what the user wrote behind it.
type invocation struct {
	*command
	names    []string       // the words that are no flags
	typed    []string       // names before the expansion of patterns
	given    map[string]any // the flags by their long names
	members  rpc.Map        // those that the daemon is told
	strategy int            // the number of the first word, if that is a strategy
	modifier string         // -f or -BYTES, if the command takes a modifier
	unknown  string         // the first unknown flag. It is also in names, where Supervisor would look for it
}

// is reports whether a flag without a value was given.
func (in *invocation) is(long string) bool { return in.given[long] == true }

// text returns the value of a flag, "" when it was not given.
func (in *invocation) text(long string) string {
	text, _ := in.given[long].(string)
	return text
}

// allFlags returns the flags of the row and --help.
func (cmd *command) allFlags() []flag { return append(slices.Clip(cmd.flags), helpFlag) }

// parse reads the words after a command. A request for help takes precedence over any mistake.
//
// An unknown flag of a command of Supervisor or Supvisors is no error yet, because the original may refuse the command
// line in its own words. It is noted in the invocation for findMistake.
func (cmd *command) parse(args []string) (*invocation, error) {
	in := &invocation{command: cmd, given: map[string]any{}}
	var mistake error
	for len(args) > 0 {
		if cmd.handsOn && len(in.names) >= max(1, cmd.least-1) { // the name is the last word before the extra arguments
			break
		}
		word := args[0]
		args = args[1:]
		if word == "--" && in.dashesEndFlags(args) {
			break
		}
		var err error
		args, err = in.parseWord(word, args)
		mistake = cmp.Or(mistake, err)
	}
	in.names = append(in.names, args...)
	switch {
	case in.is("help"):
		return in, nil
	case mistake != nil:
		return nil, mistake
	}
	return in, in.localTimes()
}

// dashesEndFlags reports whether "--", followed by rest, ends the flags. Supervisor's tail and maintail take a leading
// "--" for their modifier and refuse it. That refusal stays, unless the next word needs the protection.
func (in *invocation) dashesEndFlags(rest []string) bool {
	isModifier := in.takesModifier && in.modifier == "" && len(in.names) == 0
	return !isModifier || len(rest) > 0 && strings.HasPrefix(rest[0], "-")
}

// parseWord reads one word, and the value from rest if the word is a flag that needs one. It returns the unread words.
func (in *invocation) parseWord(word string, rest []string) ([]string, error) {
	f, value, attached := findFlag(in.allFlags(), word)
	switch {
	case f != nil:
	case !strings.HasPrefix(word, "-"), word == "-" && !in.takesModifier:
		in.names = append(in.names, word)
		return rest, nil
	case in.family == ours:
		return rest, fmt.Errorf("option %s not recognized", word)
	case in.takesModifier && in.modifier == "" && len(in.names) == 0:
		in.modifier = word
		return rest, nil
	default:
		in.names = append(in.names, word)
		in.unknown = cmp.Or(in.unknown, word)
		return rest, nil
	}
	if f.kind == rpc.Boolean {
		if attached {
			return rest, fmt.Errorf("option %s takes no value", word)
		}
		in.set(f, true)
		return rest, nil
	}
	if !attached {
		if len(rest) == 0 {
			return rest, fmt.Errorf("option %s requires argument", word)
		}
		value = rest[0]
		rest = rest[1:]
	}
	switch n, err := strconv.Atoi(value); {
	case f.values != "" && !slices.Contains(strings.Fields(f.values), value):
		return rest, fmt.Errorf("-%s: there is no %s", f.short, value)
	case f.isList && strings.Trim(value, ", ") == "":
		return rest, fmt.Errorf("option --%s needs at least one name", f.long)
	case f.isList && in.text(f.long) != "":
		in.set(f, in.text(f.long)+","+value)
	case f.kind != rpc.Int:
		in.set(f, value)
	case err != nil || n < 0:
		return rest, fmt.Errorf("%s: %q is no number", word, value)
	default:
		in.set(f, n)
	}
	return rest, nil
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
		t, err := timespec.End(in.text(name), since, time.Now())
		if err != nil {
			return fmt.Errorf("--%s: %w", name, err)
		}
		if t.Before(since) {
			return fmt.Errorf("--until %s is before --since %s", in.text("until"), in.text("since"))
		}
		in.members[i].Value = t.Format(time.RFC3339Nano)
		since = t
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
