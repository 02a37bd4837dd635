package ini

import "fmt"

// Kind classifies a configuration error, so that code does not have to inspect the message. Kinds are never
// stored or sent.
type Kind int

// These are the kinds of configuration errors. An error needs its own kind only if code reacts to it, for
// example with a hint.
const (
	KindOther Kind = iota
	// KindBadFormat means that a % does not begin a valid placeholder. Error.Subject is the whole value.
	KindBadFormat
	// KindUnknownVariable means that a placeholder names an undefined variable, which is in Error.Subject.
	KindUnknownVariable
	// KindWithheldVariable means that an app's placeholder names a withheld variable. The text quotes no value.
	KindWithheldVariable
	KindBadEnvironment
	KindUnclosedQuote
	KindUnknownProgram
	KindAmbiguousProgram
	KindBadBool
	KindBadAutorestart
	// KindBadInt means that the value in Error.Subject is not an integer.
	KindBadInt
	KindBadExitCodes
	KindBadSignal
	KindBadLogLevel
	KindBadOctal
	KindBadMode
	KindBadAddress
	KindBadSocket
	KindMissingDirectory
	KindUnknownUser
	KindMissingProcessNum
	KindMissingCommand
	KindMissingSupervisord
	KindMissingSectionHeader
	KindBadLine
	KindBadEncoding
	KindStopWithoutKillAsGroup
	// KindDuplicateProcess means that a group has several processes with the name in Error.Subject.
	KindDuplicateProcess
	// KindNoIncludeMatch means that the [include] pattern in Error.Subject matches no file.
	KindNoIncludeMatch
	KindUnknownOption
	KindUnknownSection
	KindUnknownExtension
	// KindUndefinedDependency means that a dependency matches no process of this node, but may match one of another.
	KindUndefinedDependency
)

// Error is a configuration error with a machine-readable kind.
type Error struct {
	Kind Kind
	// Subject is the offending name or value. Only some kinds set it.
	Subject string
	// Text is the message. It matches Supervisor's message if Supervisor reports the same error.
	Text string
	// Brief is a shorter form of Text, or empty if there is none.
	Brief string
}

// Error implements error.
func (e *Error) Error() string { return e.Text }

// Errorf returns an *Error of the given kind with a formatted message.
func Errorf(kind Kind, format string, args ...any) error {
	return &Error{Kind: kind, Text: fmt.Sprintf(format, args...)}
}
