package ctl

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// This file suggests what the user may have meant by an unknown name or flag. Commands only note that a name was
// unknown, by setting control.sawUnknownName.

const (
	// suggestionTimeout limits the calls that list the valid names.
	suggestionTimeout = 5 * time.Second
	// maxSuggestedNames is the maximum number of names that are suggested for one word.
	maxSuggestedNames = 5
	// minMisspelledLength is the length of the shortest word that counts as a misspelling. Shorter words are close to
	// too many names.
	minMisspelledLength = 3
)

// suggest prints a hint about the error of a command on standard error. The commands of Supervisor and Supvisors print
// the hint only on a terminal, because scripts compare their output. A command that has succeeded also prints the hint
// only on a terminal.
func (c *control) suggest(cmd *command, text string) {
	if text != "" && (!c.hidesAdvice || cmd.family == familyNative && c.exitStatus != exitSuccess) {
		c.notef("%s", text)
	}
}

// suggestFlag prints the hint about an unknown flag of a command, if there is one.
func (c *control) suggestFlag(cmd *command, in *invocation) {
	c.suggest(cmd, in.flagHint)
	if in.flagHint == "" && in.misplacedFlag != "" {
		c.advisef("%s belongs before the command. Put it first: supervisorctl %[1]s ... %s", in.misplacedFlag, cmd.name)
	}
}

// isConnectionFlag reports whether a word is a short flag that chooses the daemon or the login.
func isConnectionFlag(word string) bool {
	return slices.Contains([]string{"-c", "-s", "-u", "-p"}, word)
}

// suggestNames suggests a valid name for each unknown one among the arguments of a command.
func (c *control) suggestNames(ctx context.Context, in *invocation) {
	words, kind := in.nameArguments()
	hidesSuggestions := c.hidesAdvice && in.family != familyNative
	if len(words) == 0 || hidesSuggestions {
		return
	}
	ctx, cancel := transit.WithTimeout(ctx, suggestionTimeout)
	defer cancel()
	known := c.listNames(ctx, kind)
	for _, name := range c.completeManaged(ctx, in.command, nil) {
		known.names[name] = true
	}
	if len(words) == 1 && c.adviseOnWholeGroup(in, words[0], known) { // Among several words, another may be unknown.
		return
	}
	takesProcessOrGroup := kind == argProcess || kind == argGroup
	mayExplain := !c.hidesAdvice || in.name == "why"
	readsFiles := takesProcessOrGroup && mayExplain
	for _, word := range words {
		if group, _, ok := strings.Cut(word, ":"); ok && kind == argGroup && known.names[group] && !c.hidesAdvice {
			c.advisef("%s: %s takes only the name of the group: %s", word, in.name, group)
			continue
		}
		isUnloaded := readsFiles && !known.isLoaded(word)
		if isUnloaded && c.explainUnloadedName(ctx, in, word) {
			continue
		}
		// If a native command gets the name of a group, the daemon or the command has already printed a hint.
		hasGroupHint := in.family == familyNative && known.groups[word]
		isExplained := c.explainedNames[word] || hasGroupHint
		switch hint := known.hintFor(word); {
		case isExplained:
		case hint != "":
			c.suggest(in.command, word+": "+hint)
		case isUnloaded && in.text("nodes") == "" && in.family != familySupvisors:
			c.adviseOnUndefinedName(ctx, word)
		}
	}
}

// adviseOnWholeGroup names the spelling with which clear and pid accept a group. As in Supervisor, they refuse "group:*"
// for a group without replicas. It reports whether word is such a name.
func (c *control) adviseOnWholeGroup(in *invocation, word string, known validNames) bool {
	spec := process.ParseNamespec(word)
	if in.name != "clear" && in.name != "pid" || !spec.WholeGroup() || !known.groups[spec.Group] {
		return false
	}
	spelling := spec.Group + ":?*"
	if known.names[spec.Group] { // The pattern does not match a process that has the name of its group.
		spelling = spec.Group
	}
	c.adviseOnScreen("%s: %s refuses this form, as in Supervisor; write: %[2]s %s",
		word, in.name, shellword.Quote(spelling))
	return true
}

// splitNameArguments returns the arguments of a command that are names or patterns, and their kind.
func (in *invocation) splitNameArguments() (words []string, kind argumentKind) {
	words, kind = in.names, in.completes
	switch {
	case in.firstPatternArg > 0:
		words = words[min(in.firstPatternArg-1, len(words)):]
	case in.strategies != nil:
		words = words[1:]
	}
	switch {
	case len(words) == 0:
		return nil, kind
	case in.beginsWithApp, in.name == "deploy" && (in.isSet("back") || in.isSet("follow")):
		words, kind = words[:1], argRelease
	case in.name == "run" && strings.Contains(words[0], ":"):
		words, kind = words[:1], argProcess
	case in.name == "run", in.passesArgs, in.maxArgs == 2 && in.strategies == nil:
		words = words[:1]
	case strings.HasSuffix(in.name, "_application"):
		kind = argGroup
	}
	return words, kind
}

// nameArguments returns the arguments of a command that name apps, groups or processes, and their kind.
func (in *invocation) nameArguments() ([]string, argumentKind) {
	words, kind := in.splitNameArguments()
	if !slices.Contains([]argumentKind{argProcess, argCount, argGroup, argApplication, argRelease}, kind) {
		return nil, kind
	}
	var names []string
	for _, word := range words {
		if kind == argCount {
			word, _, _ = strings.Cut(word, "=")
		}
		if word != "all" && !operation.IsPattern(word) && !slices.Contains(names, word) {
			names = append(names, word)
		}
	}
	return names, kind
}

// validNames holds the names that one kind of argument accepts.
type validNames struct {
	names map[string]bool
	// groups holds the groups that the argument accepts in the form "group:*".
	groups map[string]bool
}

// listNames returns the valid names for a kind of argument, as far as the user may see them. It ignores errors, which
// only mean that there is no suggestion.
func (c *control) listNames(ctx context.Context, kind argumentKind) validNames {
	known := validNames{names: map[string]bool{}, groups: map[string]bool{}}
	add := func(group, namespec string) {
		switch kind {
		case argProcess:
			known.names[namespec], known.groups[group] = true, true
		case argCount:
			known.names[namespec] = true
		default:
			known.names[group] = true
		}
	}
	programs, _ := c.fetchReplicas(ctx, nil)
	for _, p := range programs {
		add(p.Group, p.Namespec())
		if kind != argProcess {
			continue
		}
		if p.HasBareName {
			known.names[p.Group] = true
		}
		for _, r := range p.Replicas {
			add(p.Group, r.Namespec())
		}
	}
	switch kind {
	case argRelease:
		list, _ := fetch[ops.ReleaseStatus](ctx, c, "ops.releases")
		for _, version := range list.Releases {
			known.names[version.Name] = true
		}
	case argProcess, argGroup:
		for _, info := range c.listProcesses(ctx) {
			add(info.text("group"), info.namespec())
		}
	}
	return known
}

// listProcesses returns the processes of the server, or with a context those of all nodes that respond.
func (c *control) listProcesses(ctx context.Context) (all []record) {
	const method = "supervisor.getAllProcessInfo"
	if c.serverNode == "" {
		return c.knownProcesses(ctx)
	}
	responses, _ := fetch[[]ops.NodeAnswer](ctx, c, "ops.on", "all", method)
	for _, response := range responses {
		infos, _ := decodeResult[[]rpc.Map](method, response.Value)
		for _, info := range infos {
			all = append(all, record(info))
		}
	}
	return all
}

// isLoaded reports whether a word names a loaded process or group, if only in a form that the command does not accept.
func (v validNames) isLoaded(word string) bool {
	for name := range v.names {
		if operation.Selects(word, name) || process.ParseNamespec(name).Process == word {
			return true
		}
	}
	return v.groups[word]
}

// hintFor returns what the user may have meant by a word. It returns "" for a valid word, and if no name is close.
func (v validNames) hintFor(word string) string {
	spec := process.ParseNamespec(word)
	var found []string
	switch {
	case v.names[word], v.names[spec.String()], spec.WholeGroup() && v.groups[spec.Group]:
	case v.groups[word]:
		return "it is a group: " + word + ":*"
	case spec.WholeGroup():
		if group := findMisspelled(spec.Group, slices.Collect(maps.Keys(v.groups))); group != "" {
			found = []string{group + ":*"}
		}
	default:
		found = v.findNearest(word)
	}
	if len(found) == 0 {
		return ""
	}
	slices.Sort(found)
	return "did you mean " + strings.Join(found[:min(len(found), maxSuggestedNames)], " or ") + "?"
}

// findNearest returns the valid names for a word that lacks its group, is misspelled, or both.
func (v validNames) findNearest(word string) []string {
	meanings := map[string][]string{}
	for name := range v.names {
		meanings[name] = append(meanings[name], name)
		if _, short, ok := strings.Cut(name, ":"); ok {
			meanings[short] = append(meanings[short], name)
		}
	}
	for group := range v.groups {
		if !v.names[group] {
			meanings[group] = append(meanings[group], group+":*")
		}
	}
	if exact := meanings[word]; exact != nil {
		return exact
	}
	return meanings[findMisspelled(word, slices.Collect(maps.Keys(meanings)))]
}

// findMisspelled returns the name of which word is a misspelling, or "".
func findMisspelled(word string, names []string) string {
	if len(word) < minMisspelledLength {
		return ""
	}
	return pattern.Nearest(word, names)
}

// flagSynonyms maps the long flags of other tools to ours.
var flagSynonyms = map[string]string{
	"dry-run": "plan", "tail": "n", "lines": "n", "num": "n", "timestamps": "time", "host": "nodes", "hosts": "nodes",
	"err": "stderr", "out": "stdout", "format": "output", "confirm": "yes", "config-file": "file",
}

// unknownFlagHint returns what the user may have meant by an unknown flag of a command, or "". rest has the words
// after the flag. cause is the error of the parser, or nil.
func (in *invocation) unknownFlagHint(word string, rest []string, cause error) string {
	name, _, _ := strings.Cut(word, "=")
	namesApp := name == "-a" || name == "--app"
	switch {
	case in.name == "run":
		const dashes = "Write -- before a command that has flags: run APP -- COMMAND"
		if len(in.names) > 1 {
			return dashes
		}
		return cmp.Or(flagHint(cause), dashes)
	case in.name == "logs" && word == "--tail" && !beginsWithCount(rest): // For heroku, the flag means to follow.
		return word + ": did you mean -f?"
	case namesApp && in.name == "deploy":
		return name + ": the name of the app is in supvisors.conf"
	case (namesApp || name == "--unit") && (in.beginsWithApp || in.completes != argNone && in.completes != argFile):
		return name + ": write a name as an argument, as in: " + in.exampleLine()
	case name == "--destination", name == "--remote", name == "-d" && in.name == "deploy":
		return name + ": choose a cluster with supervisorctl --context NAME " + in.name
	}
	return flagHint(cause)
}

// beginsWithCount reports whether the first word is a value for the flag --tail of docker or kubectl.
func beginsWithCount(words []string) bool {
	if len(words) == 0 {
		return false
	}
	_, err := strconv.Atoi(words[0])
	return err == nil || words[0] == "all"
}

// flagHint returns what the user may have meant by the unknown long flag that err reports, or "".
func flagHint(err error) string {
	unknown, ok := errors.AsType[*cmdline.UnknownFlagError](err)
	if !ok {
		return ""
	}
	word, known := unknown.Name, unknown.Known
	if slices.ContainsFunc(ctlFlags, func(f cmdline.Flag) bool { return f.Long == word }) {
		return "--" + word + " belongs before the command"
	}
	meant := flagSynonyms[word]
	if !slices.Contains(known, meant) {
		meant = findMisspelled(word, known)
	}
	// The flags of a command cannot be abbreviated.
	longer := slices.DeleteFunc(slices.Clone(known), func(name string) bool { return !strings.HasPrefix(name, word) })
	if len(longer) == 1 {
		meant = cmp.Or(meant, longer[0])
	}
	switch len(meant) {
	case 0:
		return ""
	case 1:
		return "--" + word + ": did you mean -" + meant + "?"
	}
	return "--" + word + ": did you mean --" + meant + "?"
}
