package process

// Stdin selects the standard input of a program (the stdin option).
type Stdin int

// The values of Stdin.
const (
	// StdinDefault is StdinNull for a job with a schedule, and StdinPipe for other programs. It is zero in both cases,
	// so that the hashes of a configuration without the option stay the same.
	StdinDefault Stdin = 0
	StdinPipe    Stdin = 1 // StdinPipe is a pipe that the daemon keeps open for sendProcessStdin.
	StdinNull    Stdin = 2 // StdinNull is /dev/null.
)

// ParseStdin parses the stdin option, ignoring case.
func ParseStdin(s string) (Stdin, error) {
	i, err := parseWord[Stdin]([]string{"pipe", "null"}, s)
	if err != nil {
		return StdinDefault, err
	}
	return StdinPipe + i, nil
}

// DefaultStdin returns the standard input that the process has without the option stdin.
func (s *Spec) DefaultStdin() Stdin {
	if s.Schedule != "" {
		return StdinNull
	}
	return StdinPipe
}

// HasNullStdin reports whether the process reads /dev/null. Event listeners and FastCGI programs never do, because
// their standard input carries a protocol.
func (s *Spec) HasNullStdin() bool {
	if s.Listener || s.FastCGI != "" {
		return false
	}
	return s.Stdin == StdinNull || s.Stdin == StdinDefault && s.DefaultStdin() == StdinNull
}
