package shell

import (
	"errors"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// Path is the shell that runs the command lines.
const Path = "/bin/sh"

// maxParsedBytes limits the lines that Parse accepts, because the parser's stack grows with their nesting.
const maxParsedBytes = 16 << 10

var (
	// ErrTooLong is the error of Parse for a line of more than 16 KiB.
	ErrTooLong = errors.New("it has more than 16 KiB")
	// ErrNoPlaceForArguments means that a line does not end with a command that could take extra arguments.
	ErrNoPlaceForArguments = errors.New(`it has no place for extra arguments: write "$@" where they belong`)
)

// builtins lists the commands that common shells run themselves. exec would not find them, or would find a program
// that behaves differently.
const builtins = ". : [ [[ alias bg break builtin cd command continue declare echo eval exec exit export false fc fg " +
	"getopts hash jobs kill let local printf pwd read readonly return set shift source test time times trap true " +
	"type typeset ulimit umask unalias unset wait"

// IsBuiltin reports whether the shell runs the named command itself.
func IsBuiltin(name string) bool { return slices.Contains(strings.Fields(builtins), name) }

// Args returns the argument vector that runs line in the shell. Where possible, the last command replaces the shell,
// so that it gets the signals. The extra arguments become positional parameters, which the shell never interprets.
// They follow the last command, unless the line uses them itself.
func Args(line string, extra []string) ([]string, error) {
	script, err := Parse(line)
	if err != nil {
		script = new(Script) // The shell may know more than POSIX. If not, it reports the error itself.
	}
	if len(extra) > 0 && !script.usesArguments {
		if script.last == nil || nameOf(script.last) == "eval" {
			return nil, ErrNoPlaceForArguments
		}
		line = insert(line, script.last.End(), ` "$@"`)
	}
	if script.ReplacesShell() && nameOf(script.last) != "exec" {
		line = insert(line, script.last.Args[0].Pos(), "exec ")
	}
	return append([]string{Path, "-c", line, "sh"}, extra...), nil
}

func insert(line string, at syntax.Pos, text string) string {
	return line[:at.Offset()] + text + line[at.Offset():]
}

// A Script is a parsed command line.
type Script struct {
	// Commands holds the text of each simple command, without leading assignments.
	Commands []string
	// EndsInBackground is true if the line ends with "&".
	EndsInBackground bool
	// EndsInPipeline is true if the last command is part of a pipeline.
	EndsInPipeline bool

	// last is the simple command that ends the line, or nil.
	last *syntax.CallExpr
	// needsShell is true if the shell may have work left after last, or if last may be a function.
	needsShell    bool
	usesArguments bool
}

// Parse parses a command line in the language of the POSIX shell.
func Parse(line string) (*Script, error) {
	if len(line) > maxParsedBytes {
		return nil, ErrTooLong
	}
	// A POSIX shell treats "[[" as a command name, but the parser rejects it. The parser therefore gets the builtin ":"
	// instead, padded so that all offsets stay valid.
	masked := strings.ReplaceAll(line, "[[ ", ":  ")
	file, err := syntax.NewParser(syntax.Variant(syntax.LangPOSIX)).Parse(strings.NewReader(masked), "")
	if err != nil {
		return nil, err
	}
	s := new(Script)
	syntax.Walk(file, func(node syntax.Node) bool {
		switch node := node.(type) {
		case *syntax.FuncDecl:
			s.needsShell = true
			return false // A function has positional parameters of its own.
		case *syntax.Stmt:
			s.needsShell = s.needsShell || node.Background || node.Negated
		case *syntax.ParamExp:
			s.usesArguments = s.usesArguments || node.Param != nil && strings.IndexAny(node.Param.Value, "@*123456789") == 0
		case *syntax.CallExpr:
			if len(node.Args) > 0 {
				s.Commands = append(s.Commands, line[node.Args[0].Pos().Offset():node.End().Offset()])
				s.needsShell = s.needsShell || slices.Contains([]string{"trap", ".", "source", "eval", "alias"}, nameOf(node))
			}
		}
		return true
	})
	if n := len(file.Stmts); n > 0 {
		s.EndsInBackground = file.Stmts[n-1].Background
		s.findLast(file.Stmts[n-1])
	}
	return s, nil
}

func (s *Script) findLast(statement *syntax.Stmt) {
	switch command := statement.Cmd.(type) {
	case *syntax.BinaryCmd:
		s.EndsInPipeline = s.EndsInPipeline || command.Op == syntax.Pipe
		s.needsShell = s.needsShell || s.EndsInPipeline
		s.findLast(command.Y)
	case *syntax.CallExpr:
		if len(command.Args) > 0 {
			s.last = command
		}
	}
}

// ReplacesShell reports whether the last command takes over the shell's process when it is run with [Args].
func (s *Script) ReplacesShell() bool {
	return s.last != nil && (nameOf(s.last) == "exec" || !s.needsShell && !IsBuiltin(nameOf(s.last)))
}

// nameOf returns the first word of a command, or "" if that has quotes or expansions.
func nameOf(command *syntax.CallExpr) string { return command.Args[0].Lit() }
