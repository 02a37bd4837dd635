package ini

import "fmt"

// Kind classifies a mistake in a configuration, so that code need not search its message. Kinds are never stored or
// sent.
type Kind int

// The kinds of mistakes. A mistake needs a kind of its own only if code reacts to it, for example with a hint.
const (
	KindOther           Kind = iota
	KindBadFormat            // A % does not begin a valid expansion. The subject is the whole text.
	KindUnknownVariable      // The subject is the name of the variable.
	KindBadEnvironment
	KindUnclosedQuote
	KindUnknownProgram
	KindAmbiguousProgram
	KindBadBool
	KindBadAutorestart
	KindBadInt // The subject is the value.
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
	KindDuplicateProcess // The subject is the name of the process.
	KindNoIncludeMatch   // The subject is the pattern.
	KindUnknownOption
	KindUnknownSection
	KindUnknownExtension
)

// Error is a mistake in a configuration, with its kind.
type Error struct {
	Kind    Kind
	Subject string // what the mistake is about, for the kinds that say so
	Text    string // the message, in Supervisor's words if Supervisor has the same error
	Brief   string // a shorter form of Text, or "" if there is none
}

// Error implements error.
func (e *Error) Error() string { return e.Text }

// Errorf returns an *Error of the given kind with a formatted message.
func Errorf(kind Kind, format string, args ...any) error {
	return &Error{Kind: kind, Text: fmt.Sprintf(format, args...)}
}
