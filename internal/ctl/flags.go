package ctl

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/rpc"
)

// flag describes an option of a command. A flag may appear before or after the arguments. Unless isLocal is
// set, its value is sent to the daemon in the options struct of the RPC call.
type flag struct {
	long string
	// short is the one-letter form of the flag, or empty.
	short string
	kind  rpc.Kind
	// choices lists the allowed values, separated by spaces. If it is empty, any value is allowed.
	choices string
	// isLocal is set if the client handles the flag itself, and does not send it to the daemon.
	isLocal bool
	// placeholder stands for the flag's value in the help text.
	placeholder string
	// description explains the flag in the help text.
	description string
	// isList is set if the value is a list with commas that narrows what the command does. Repeating the flag extends
	// the list. An empty list is refused, because it usually comes from an unset variable of a script.
	isList bool
	// isRepeatable is set if the flag keeps all its values; see invocation.texts.
	isRepeatable bool
	// isSeconds is set if the value is a number of whole seconds, which may have a unit.
	isSeconds bool
}

// These flags are shared by several commands.
var (
	helpFlag = flag{
		long:        "help",
		short:       "h",
		kind:        rpc.Boolean,
		isLocal:     true,
		description: "print this help and do nothing else",
	}
	outputFlag = flag{
		long:        "output",
		short:       "o",
		kind:        rpc.String,
		choices:     "json",
		isLocal:     true,
		placeholder: "json",
		description: "print JSON",
	}
	jsonFlag = flag{long: "json", kind: rpc.Boolean, isLocal: true, description: "the same as -o json"}
	wideFlag = flag{
		long:        "output",
		short:       "o",
		kind:        rpc.String,
		choices:     "json wide",
		isLocal:     true,
		placeholder: "json|wide",
		description: "print JSON, or more columns",
	}
	nodesFlag = flag{
		long:        "nodes",
		kind:        rpc.String,
		placeholder: "NODES",
		isList:      true,
		description: "run on these nodes: all, or node names separated by commas",
	}
	numberFlag = flag{
		long:        "n",
		short:       "n",
		kind:        rpc.Int,
		placeholder: "N",
		description: "show only the newest N entries",
	}
	sinceFlag = flag{
		long:        "since",
		kind:        rpc.String,
		placeholder: "TIME",
		description: "begin at this time, such as 2h (ago), 10:32 or 2026-01-31",
	}
	untilFlag = flag{long: "until", kind: rpc.String, placeholder: "TIME", description: "end at this time"}
	utcFlag   = flag{long: "utc", kind: rpc.Boolean, isLocal: true, description: "print times in UTC"}
	yesFlag   = flag{
		long:        "yes",
		short:       "y",
		kind:        rpc.Boolean,
		isLocal:     true,
		description: "do not ask for confirmation",
	}
	rollingFlag = flag{
		long:        "rolling",
		kind:        rpc.Boolean,
		description: "handle one process at a time, and stop at the first failure",
	}
	repeatStepsFlag = flag{
		long:        "repeat-steps",
		kind:        rpc.Boolean,
		description: "continue even if that repeats a finished step without a step_scope",
	}
	withoutSpareFlag = flag{
		long:        "force",
		kind:        rpc.Boolean,
		description: "continue even if a spare (extra) replica or a front page fails",
	}
	expiresFlag = flag{
		long:        "expires",
		kind:        rpc.String,
		placeholder: "DURATION",
		description: "how long the token is valid, such as 1h or 30d",
	}
)

// Each of these flags belongs to a single command.
var (
	byFlag = flag{
		long:        "by",
		kind:        rpc.String,
		placeholder: "USER",
		description: "show only what this user did",
	}
	followRecordsFlag = flag{
		long:        "follow",
		short:       "f",
		kind:        rpc.Boolean,
		isLocal:     true,
		description: "keep printing new records",
	}
	clientFlag = flag{
		long:        "client",
		kind:        rpc.Boolean,
		description: "print the version of supervisorctl instead",
	}
	usesFlag = flag{
		long:        "uses",
		kind:        rpc.Int,
		placeholder: "N",
		description: "how many hosts may join with the token",
	}
	noWaitFlag = flag{
		long:        "no-wait",
		kind:        rpc.Boolean,
		description: "do not wait until the programs have moved",
	}
	allowActionsFlag = flag{
		long:        "allow-actions",
		kind:        rpc.Boolean,
		isLocal:     true,
		description: "also offer the commands that change something",
	}

	logsFlags = []flag{outputFlag, nodesFlag, numberFlag,
		{long: "grep", kind: rpc.String, placeholder: "REGEX", description: "show only the lines that match"},
		{long: "stdout", kind: rpc.Boolean, description: "show only standard output"},
		{long: "stderr", kind: rpc.Boolean, description: "show only standard error"},
		{long: "follow", short: "f", kind: rpc.Boolean, description: "keep printing new lines"},
		{long: "time", short: "t", kind: rpc.Boolean, isLocal: true, description: "print the time of each line"},
		{long: "no-prefix", kind: rpc.Boolean, isLocal: true,
			description: "omit the node and process names before each line"},
		sinceFlag, untilFlag, utcFlag}
)

// invocation is a command together with its parsed arguments and flags.
type invocation struct {
	*command
	// names holds the positional arguments.
	names []string
	// isAppAssumed is set if the app in names comes from the current folder instead of the command line.
	isAppAssumed bool
	// rawNames holds the positional arguments before patterns were expanded.
	rawNames []string
	// flagValues holds the values of the given flags by their long names.
	flagValues map[string]any
	// rpcOptions holds the flags that are sent to the daemon.
	rpcOptions rpc.Map
	// strategy is the number of the strategy in the first argument, if the command takes a strategy.
	strategy int
	// modifier is the "-f" or "-BYTES" argument of tail and maintail.
	modifier string
	// unknownFlag is the first unknown flag. It is also in names, because Supervisor treats it as an argument.
	unknownFlag string
	// flagHint says what the user may have meant by an unknown flag. It may be empty.
	flagHint string
	// misplacedFlag is a short flag such as -c that follows the command instead of preceding it, or "".
	misplacedFlag string
	// input is set by the readInput function of the command.
	input deployInput
}

// isSet reports whether a boolean flag was given.
func (in *invocation) isSet(long string) bool { return in.flagValues[long] == true }

// text returns the value of a string flag, or "" if the flag was not given.
func (in *invocation) text(long string) string {
	text, _ := in.flagValues[long].(string)
	return text
}

// texts returns the values of a repeatable flag in their order.
func (in *invocation) texts(long string) []string {
	texts, _ := in.flagValues[long].([]string)
	return texts
}

// allFlags returns the flags that the command declares, --json if it has -o, and --help.
func (cmd *command) allFlags() []flag {
	flags := slices.Clip(cmd.flags)
	if slices.ContainsFunc(flags, func(f flag) bool { return f.long == outputFlag.long }) {
		flags = append(flags, jsonFlag)
	}
	return append(flags, helpFlag)
}

// syntax returns the flag without the type of its value, for the parser and the help. The flags of commands cannot
// be abbreviated, so that a new flag never changes the meaning of a script.
func (f flag) syntax() cmdline.Flag {
	syntax := cmdline.Flag{Short: f.short, Long: f.long, Shortest: f.long, Help: f.description}
	if f.kind != rpc.Boolean {
		syntax.Value = cmp.Or(f.placeholder, "VALUE")
	}
	return syntax
}

// flagSyntax returns the syntax of allFlags.
func (cmd *command) flagSyntax() (flags []cmdline.Flag) {
	for _, f := range cmd.allFlags() {
		flags = append(flags, f.syntax())
	}
	return flags
}

// parse parses the arguments and flags of a command. --help takes precedence over any error. After an error, only
// the flagHint of the invocation is valid.
//
// For a command of Supervisor or Supvisors, an unknown flag is not yet an error, because the original client
// may reject the command line with its own message. parse records the flag for findUsageError.
func (cmd *command) parse(args []string) (*invocation, error) {
	in := &invocation{command: cmd, flagValues: map[string]any{}}
	var usageErr error
	for len(args) > 0 {
		// The remaining words are extra arguments for the program or subcommand, so they are not parsed.
		if cmd.passesArgs && len(in.names) >= max(1, cmd.minArgs-1) {
			break
		}
		word := args[0]
		args = args[1:]
		if word == "--" && in.dashesEndFlags(args) {
			break
		}
		var err error
		args, err = in.parseWord(word, args)
		usageErr = cmp.Or(usageErr, err)
	}
	in.names = append(in.names, args...)
	switch {
	case in.isSet("help"):
		return in, nil
	case usageErr != nil:
		return in, usageErr
	}
	return in, in.resolveTimes()
}

// dashesEndFlags reports whether "--", followed by rest, ends the flags. Supervisor's tail and maintail treat a
// leading "--" as an invalid modifier. This client does the same, unless the next word begins with a dash.
func (in *invocation) dashesEndFlags(rest []string) bool {
	isModifier := in.takesModifier && in.modifier == "" && len(in.names) == 0
	return !isModifier || len(rest) > 0 && strings.HasPrefix(rest[0], "-")
}

// parseWord reads one word, and the value from rest if the word is a flag that needs one. It returns the unread words.
func (in *invocation) parseWord(word string, rest []string) ([]string, error) {
	if !cmdline.IsFlag(word) && !(word == "-" && in.takesModifier) {
		in.names = append(in.names, word)
		return rest, nil
	}
	given, unread, err := cmdline.Next(word, rest, in.flagSyntax())
	switch {
	case word == "-", errors.Is(err, cmdline.ErrUnknownFlag):
		in.flagHint = cmp.Or(in.flagHint, in.unknownFlagHint(word, rest, err))
		if isConnectionFlag(word) {
			in.misplacedFlag = cmp.Or(in.misplacedFlag, word)
		}
		return rest, in.addUnknownFlag(word)
	case err != nil:
		return rest, err
	}
	for _, g := range given {
		if len(unread) == len(rest) && !strings.HasPrefix(word, "--") {
			g.Arg = strings.TrimPrefix(g.Arg, "=") // -n=5 means -n5.
		}
		err = cmp.Or(err, in.addFlag(g))
	}
	return unread, err
}

// addUnknownFlag handles a word that begins with a dash, but is no flag of the command.
func (in *invocation) addUnknownFlag(word string) error {
	switch {
	case in.family == familyNative:
		return fmt.Errorf("option %s not recognized", word)
	case in.takesModifier && in.modifier == "" && len(in.names) == 0:
		in.modifier = word
	default:
		in.names = append(in.names, word)
		in.unknownFlag = cmp.Or(in.unknownFlag, word)
	}
	return nil
}

// addFlag checks the value of a flag, and stores it with its type.
func (in *invocation) addFlag(g cmdline.Given) error {
	flags := in.allFlags()
	f := &flags[slices.IndexFunc(flags, func(f flag) bool { return f.long == g.Long })]
	switch {
	case *f == jsonFlag:
		in.set(&outputFlag, "json")
	case f.kind == rpc.Boolean:
		in.set(f, true)
	case f.kind == rpc.Int:
		n, err := f.parseNumber(g.Arg)
		if err != nil {
			return fmt.Errorf("%s: %w", g.Name, err)
		}
		in.set(f, n)
	case f.choices != "" && !slices.Contains(strings.Fields(f.choices), g.Arg):
		return fmt.Errorf("-%s: there is no %s", f.short, g.Arg)
	case f.isRepeatable:
		in.set(f, append(in.texts(f.long), g.Arg))
	case f.isList && strings.Trim(g.Arg, ", ") == "":
		return fmt.Errorf("option --%s needs at least one name", f.long)
	case f.isList && in.text(f.long) != "":
		in.set(f, in.text(f.long)+","+g.Arg)
	default:
		in.set(f, g.Arg)
	}
	return nil
}

func (f *flag) parseNumber(text string) (int, error) {
	if f.isSeconds {
		return timespec.WithUnits(parseNonNegative)(text)
	}
	return parseNonNegative(text)
}

func parseNonNegative(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 {
		return 0, fmt.Errorf("%q is no number", text)
	}
	return n, nil
}

func (in *invocation) set(f *flag, value any) {
	in.flagValues[f.long] = value
	// If a flag is repeated, the last value wins.
	in.rpcOptions = slices.DeleteFunc(in.rpcOptions, func(m rpc.Member) bool { return m.Name == f.long })
	if !f.isLocal {
		in.rpcOptions = append(in.rpcOptions, rpc.Member{Name: f.long, Value: value})
	}
}

// resolveTimes converts --since and --until to absolute times on the client, because the daemon may be in
// another time zone.
func (in *invocation) resolveTimes() error {
	var since time.Time
	for _, name := range []string{"since", "until"} {
		i := slices.IndexFunc(in.rpcOptions, func(m rpc.Member) bool { return m.Name == name })
		if i < 0 {
			continue
		}
		t, err := timespec.ParseEnd(in.text(name), since, time.Now())
		if err != nil {
			return fmt.Errorf("--%s: %w", name, err)
		}
		if t.Before(since) {
			return fmt.Errorf("--until %s is before --since %s", in.text("until"), in.text("since"))
		}
		in.rpcOptions[i].Value = t.Format(time.RFC3339Nano)
		since = t
	}
	return nil
}

// quoteWords joins words into a line, with shell quoting, so that splitting the line returns the same words.
func quoteWords(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = shellword.Quote(word)
	}
	return strings.Join(quoted, " ")
}
