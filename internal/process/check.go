package process

import (
	"fmt"
	"net"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

// Check describes a readiness or liveness probe (ready_check or alive_check).
type Check struct {
	Kind CheckKind `json:"Kind"`
	// Target is the configured text, with the scheme in lower case and without the prefix "log:".
	Target string `json:"Target"`
}

// CheckKind selects how a Check probes the program.
type CheckKind int

// The values of CheckKind. CheckNotify and CheckLog are only valid for ready_check.
const (
	NoCheck      CheckKind = 0
	CheckTCP     CheckKind = 1 // CheckTCP passes if a connection to tcp://HOST:PORT opens.
	CheckUnix    CheckKind = 2 // CheckUnix passes if a connection to unix:///PATH opens.
	CheckHTTP    CheckKind = 3 // CheckHTTP passes if the HTTP or HTTPS status is 200 to 399.
	CheckCommand CheckKind = 4 // CheckCommand passes if the command exits with status 0.
	CheckNotify  CheckKind = 5 // CheckNotify passes when the program sends READY=1 to NOTIFY_SOCKET.
	CheckLog     CheckKind = 6 // CheckLog passes when an output line matches log:REGEX.
)

const (
	logScheme  = "log:"
	notifyWord = "notify"
)

// String returns the check as it is written, but with its credentials masked. The text goes to logs, the history and
// notifications.
func (c Check) String() string {
	switch c.Kind {
	case CheckLog:
		return logScheme + secret.RedactIndented(c.Target)
	case CheckCommand:
		return secret.RedactCommand(c.Target)
	}
	return secret.RedactURLs(secret.RedactIndented(c.Target))
}

// IsNetwork reports whether the check connects to an address.
func (c Check) IsNetwork() bool {
	return c.Kind == CheckTCP || c.Kind == CheckUnix || c.Kind == CheckHTTP
}

// ParseCheck parses the ready_check option. An empty value means no check.
func ParseCheck(s string) (Check, error) {
	scheme, rest, isURL := strings.Cut(s, "://")
	switch {
	case s == "":
		return Check{}, nil
	case strings.EqualFold(s, notifyWord):
		return Check{Kind: CheckNotify, Target: notifyWord}, nil
	case len(s) >= len(logScheme) && strings.EqualFold(s[:len(logScheme)], logScheme) &&
		!strings.EqualFold(scheme, "log"):
		return parseLogCheck(s[len(logScheme):])
	case !isURL || strings.ContainsAny(scheme, " \t\r\n/"):
		if isAddress(s) {
			return Check{}, fmt.Errorf("%q is not a command: write tcp://%s", s, s)
		}
		command, err := ParseCommand(s)
		return Check{Kind: CheckCommand, Target: command}, err
	}
	scheme = strings.ToLower(scheme)
	c := Check{Target: scheme + "://" + rest}
	if strings.ContainsAny(rest, " \t\r\n") && scheme != "unix" {
		return c,
			fmt.Errorf("%q has text after the address: write only the address, or use a command such as curl", s)
	}
	switch scheme {
	case "tcp":
		c.Kind = CheckTCP
		if !isAddress(rest) {
			return c, fmt.Errorf("%q has no port: write tcp://HOST:PORT", s)
		}
	case "unix":
		c.Kind = CheckUnix
		if !strings.HasPrefix(rest, "/") {
			return c, fmt.Errorf("%q has no absolute path: write unix:///PATH", s)
		}
	case "http", "https":
		c.Kind = CheckHTTP
		if u, err := url.Parse(c.Target); err != nil || u.Hostname() == "" {
			return c, fmt.Errorf("%q is not an address: write %s://HOST:PORT/PATH", s, scheme)
		}
	default:
		return c, fmt.Errorf("%s:// is not one of tcp://, unix://, http://, https://", scheme)
	}
	return c, nil
}

// isAddress reports whether a text is HOST:PORT.
func isAddress(s string) bool {
	host, port, err := net.SplitHostPort(s)
	n, parseErr := strconv.ParseUint(port, 10, 16)
	return err == nil && parseErr == nil && n > 0 && !strings.ContainsAny(host, " \t\r\n/")
}

func parseLogCheck(expr string) (Check, error) {
	c := Check{Kind: CheckLog, Target: strings.TrimSpace(expr)}
	if c.Target == "" {
		return c, fmt.Errorf("%s has no pattern: write log:REGEX", logScheme)
	}
	_, err := regexp.Compile(c.Target)
	return c, err
}

// ParseAliveCheck parses the alive_check option. It rejects notify and log checks, because a program that hangs
// cannot report its own failure.
func ParseAliveCheck(s string) (Check, error) {
	c, err := ParseCheck(s)
	if err == nil && (c.Kind == CheckNotify || c.Kind == CheckLog) {
		err = fmt.Errorf("%s works only in ready_check: use watchdog_secs if the program reports its own health", c)
	}
	return c, err
}
