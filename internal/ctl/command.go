package ctl

import (
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
)

// family says from which client a command originates. The command help lists the commands of Supervisor and of
// Supvisors separately.
type family int

const (
	// familyNative marks the commands that neither Supervisor nor Supvisors has. The two lists of help omit them,
	// because scripts parse those lists. Their arguments are split with shell quoting, and are checked strictly.
	familyNative family = iota
	// familySupervisor marks the commands of Supervisor's client.
	familySupervisor
	// familySupvisors marks the commands of the Supvisors plugin.
	familySupvisors
	// familyShell marks help and EOF, which belong to the interactive shell and appear in neither list of help.
	familyShell
)

// argumentKind says which kind of name tab completion offers for the arguments of a command.
type argumentKind int

const (
	argNone argumentKind = iota
	argAction
	argGroup
	argProcess
	argNode
	argApplication // An application with replicas.
	argCount       // A program with replicas, followed by "=".
	argRelease     // An app or a release that has been deployed.
	argFile        // A local file or folder, which the user's shell completes.
)

// topic is a titled group of commands in the overview that appears in help, the manual and the man page.
type topic struct {
	title    string
	commands []command
}

// unlimited is the value of command.maxArgs for a command that takes any number of arguments.
const unlimited = -1

// command is one entry of the command table. Every command accepts --help, and rejects flags and arguments that
// its entry does not declare.
type command struct {
	name      string
	family    family
	completes argumentKind
	// summary is the command's line in the overview. A command with an empty summary is not listed.
	summary string
	// example holds the arguments of a typical call, for the help and the man page.
	example string
	tool    toolSpec
	flags   []flag
	// passesArgs is set if the command takes the name of a program or subcommand, and forwards all words after
	// that name to it. Those words are not parsed as flags.
	passesArgs bool
	// verbs lists the words for which findVerb returns a subcommand.
	verbs []string
	// findVerb returns a subcommand, or nil for an unknown word. It is nil if the command has no subcommands.
	findVerb func(word string) *command
	// beginsWithApp is set if the first argument is an app. The field completes then describes the others.
	beginsWithApp bool
	// folderApp says whether the app of the current folder replaces a missing first argument.
	folderApp folderAppUse
	// strategies lists the valid values of the first argument. It is nil if the command takes no strategy.
	strategies []string
	// firstPatternArg is the position, counted from 1, of the first argument that may be a pattern of process
	// names. It is 0 if the command expands no patterns.
	firstPatternArg int
	// minArgs is the minimum number of arguments.
	minArgs int
	// maxArgs is the maximum number of arguments. Use the constant "unlimited" for no maximum. If maxArgs is
	// less than minArgs, the command takes exactly minArgs arguments.
	maxArgs int
	// argCountMessage is the error text for too few or too many arguments.
	argCountMessage string
	// usageStatus, unless it is 0, replaces exitInvalidArgs as the exit status for an invalid flag.
	usageStatus int

	// verb is set if the command is an operation of package control, which resolves the names.
	verb ops.Verb
	// needsLocations is set if the command must know on which nodes the cluster's managed processes run.
	needsLocations bool
	// findsReplicas is set if the names in the arguments also select replicas on other nodes. In a command that the
	// client runs itself, the bare name of a managed application then selects its processes.
	findsReplicas bool
	// expandsApps is set if the bare name of an app means the same as "name:*". It requires findsReplicas.
	expandsApps bool
	// readsNodes is set if the run function handles --nodes itself. Other commands of Supervisor and Supvisors
	// are run once on each selected node.
	readsNodes bool
	// isClusterWide is set if the cluster chooses the nodes on which the command acts, no matter which node
	// receives the request.
	isClusterWide bool
	// awaitsServer is set if the command keeps trying while no node responds.
	awaitsServer bool
	// takesModifier allows -f or -BYTES before the arguments, as Supervisor's tail does.
	takesModifier bool
	// originalRejectsExtraArgs is set if Supervisor or Supvisors also rejects extra arguments. The rejection
	// then keeps the original's text and exit status.
	originalRejectsExtraArgs bool
	// validate checks the arguments without the server. It returns nil if it finds no mistake.
	validate func(in *invocation) *usageError
	// readInput reads local files before the server is chosen. It returns false after printing why it cannot.
	readInput func(ctx context.Context, c *control, in *invocation) (bool, error)

	// check tests the server before run is called. It returns false after printing why the command cannot run.
	check func(ctx context.Context, c *control) (bool, error)
	// method is the RPC method that the command calls, and resultPrefix is printed before its result. If run is
	// nil, the method is called once: with the strategy, or else with the first minArgs arguments.
	method, resultPrefix string
	// wording has the messages for the errors that the run function of a native command returns. It may be nil.
	wording errorWording
	// run executes the command.
	run func(ctx context.Context, c *control, in *invocation) error
	// addAdvice is called once after the command has run on all its nodes, unless advice is hidden. It may be nil.
	addAdvice func(ctx context.Context, c *control, in *invocation)
}

// commandTable holds all commands, grouped by topic.
type commandTable []topic

// find returns the command with the given name, or nil. Dashes and underscores are interchangeable, because the
// commands of Supvisors have underscores, and the native commands have dashes.
func (t commandTable) find(name string) *command {
	spellings := []string{strings.ReplaceAll(name, "-", "_"), strings.ReplaceAll(name, "_", "-")}
	for _, topic := range t {
		for i := range topic.commands {
			if slices.Contains(spellings, topic.commands[i].name) {
				return &topic.commands[i]
			}
		}
	}
	return nil
}

// resolve returns the command or subcommand with which words begin, or nil, and the words after its name.
func (t commandTable) resolve(words []string) (*command, []string) {
	if len(words) == 0 {
		return nil, nil
	}
	cmd := t.find(words[0])
	if cmd != nil && cmd.findVerb != nil && len(words) > 1 {
		if verb := cmd.findVerb(words[1]); verb != nil {
			return verb, words[2:]
		}
	}
	return cmd, words[1:]
}

// names returns the names of the commands that pass a filter, sorted.
func (t commandTable) names(keep func(*command) bool) (names []string) {
	for _, topic := range t {
		for i := range topic.commands {
			if keep(&topic.commands[i]) {
				names = append(names, topic.commands[i].name)
			}
		}
	}
	slices.Sort(names)
	return names
}

// namesOfFamily returns the sorted names of the commands of a family.
func (t commandTable) namesOfFamily(f family) []string {
	return t.names(func(cmd *command) bool { return cmd.family == f })
}

// parseLine splits a command line as Python's cmd.Cmd does. The leading letters, digits and underscores are the
// command name, the remaining words are its arguments, and "?x" means "help x". normalized is the trimmed line
// for error messages.
func parseLine(line string) (name string, args []string, normalized string) {
	normalized = strings.TrimSpace(line)
	if rest, ok := strings.CutPrefix(normalized, "?"); ok {
		normalized = "help " + rest
	}
	end := strings.IndexFunc(normalized, func(r rune) bool { return !isIdent(r) })
	if end < 0 {
		end = len(normalized)
	}
	return normalized[:end], strings.Fields(normalized[end:]), normalized
}

func isIdent(r rune) bool {
	return r == '_' || '0' <= r && r <= '9' || 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z'
}
