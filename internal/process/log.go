package process

import (
	"errors"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/process/schedule"
)

// LogSpec holds the logging options for the stdout or stderr of a process.
type LogSpec struct {
	// File is the path of the log file, "" for none (NONE), or "AUTO" for a generated file in childlogdir.
	File string `json:"File"`
	// Syslog sends the output to syslog, in addition to any file.
	Syslog bool `json:"Syslog"`
	// Auto is true if File was generated for the value AUTO. It is never set in a parsed configuration.
	Auto bool `json:"Auto,omitempty"`
	// Printed sends each line to the stdout of the daemon, after the process name. No configuration sets it.
	Printed bool `json:"Printed"`
	// MaxBytes is the file size that triggers a rotation. Zero disables rotation by size.
	MaxBytes int64 `json:"MaxBytes"`
	// Backups is the number of rotated files to keep.
	Backups int `json:"Backups"`
	// CaptureBytes is the value of stdout_capture_maxbytes. Zero disables capture mode.
	CaptureBytes int64 `json:"CaptureBytes"`
	// EventsEnabled emits PROCESS_LOG events for the output.
	EventsEnabled bool `json:"EventsEnabled"`

	// Copies lists additional files that receive the same output as File.
	Copies []string `json:"Copies,omitempty"`
	// Servers lists syslog servers, each as udp:HOST:PORT or tcp:HOST:PORT.
	Servers []string `json:"Servers,omitempty"`
	// Format is the format of the lines in log files.
	Format LogFormat `json:"Format,omitempty"`
	// Compress enables compression of rotated files.
	Compress bool `json:"Compress,omitempty"`
	// RotateAt is a cron schedule for rotation, or "" for none.
	RotateAt string `json:"RotateAt,omitempty"`
	// Owner owns new files. Nil means the owner of the previous file, and at first the user of the daemon.
	Owner *Owner `json:"Owner,omitempty"`
	// Mode holds the permission bits of new log files. If Mode is 0, a new file gets the permissions of the
	// previous file. If there is no previous file, the umask determines them.
	Mode int `json:"Mode,omitempty"`
}

// Owner is the user and group of a file. An ID of -1 selects the daemon's user or group.
type Owner struct {
	UID int `json:"UID"`
	GID int `json:"GID"`
}

// Files yields all files that the stream is written to.
func (l *LogSpec) Files() []string {
	if l.File == "" {
		return nil
	}
	return append([]string{l.File}, l.Copies...)
}

// LogFormat is how lines are written to files (log_format).
type LogFormat int

// The values of LogFormat.
const (
	FormatRaw  LogFormat = 0 // Lines are written unchanged.
	FormatTime LogFormat = 1 // Each line is prefixed with a timestamp.
	FormatJSON LogFormat = 2 // Each line is written as a JSON object.
)

var logFormatNames = []string{"raw", "time", "json"}

// String returns the value of log_format.
func (f LogFormat) String() string { return logFormatNames[f] }

// ParseLogFormat parses the log_format option, ignoring case.
func ParseLogFormat(s string) (LogFormat, error) { return parseWord[LogFormat](logFormatNames, s) }

// ParseRotateAt parses the log_rotate_at option: daily, hourly, or five fields of cron.
func ParseRotateAt(s string) (string, error) {
	at := strings.ToLower(strings.TrimSpace(s))
	at = strings.TrimPrefix(at, "@")
	switch {
	case at == "":
		return "", nil
	case at == "daily", at == "hourly":
		return "@" + at, nil
	case len(strings.Fields(at)) != 5:
		return "", fmt.Errorf("%q is not daily, hourly, or five fields of cron such as 30 3 * * *", s)
	}
	if _, err := schedule.Parse(at, time.Local); err != nil {
		return "", fmt.Errorf("%q is not daily, hourly, or five fields of cron: %w", s, errors.Unwrap(err))
	}
	return at, nil
}

// NextRotation returns the first scheduled rotation after the given time, or zero if log_rotate_at is not set.
func (l *LogSpec) NextRotation(after time.Time) time.Time {
	if l.RotateAt == "" {
		return time.Time{}
	}
	at, err := schedule.Parse(l.RotateAt, time.Local)
	if err != nil { // The schedule was validated when the configuration was read.
		return time.Time{}
	}
	return at.Next(after)
}

// SyslogTarget is the log target for the local syslog. The form syslog@SERVER selects a remote server.
const SyslogTarget = "syslog"

// logTargets matches the commas that separate log targets. Any other comma is part of a file name.
var logTargets = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\s*,\s*(/|(?i:syslog)\s*(?:[,@]|$))`)
})

// SplitLogTargets returns the targets of a log: files, words such as AUTO, and syslog with or without a server.
func SplitLogTargets(text string) (targets []string) {
	for {
		at := logTargets().FindStringSubmatchIndex(text)
		if at == nil {
			return append(targets, text)
		}
		targets = append(targets, text[:at[0]])
		text = text[at[2]:]
	}
}

// ParseSyslogServer parses syslog@[udp:|tcp:]HOST[:PORT] into the format of LogSpec.Servers. It returns "" if
// the target is not a syslog server.
func ParseSyslogServer(target string) (string, error) {
	word, address, isServer := strings.Cut(target, "@")
	if !isServer || !strings.EqualFold(strings.TrimSpace(word), SyslogTarget) {
		return "", nil
	}
	invalid := func(reason string) (string, error) {
		return "", fmt.Errorf("%q is not syslog@[udp:|tcp:]HOST[:PORT]: %s", target, reason)
	}
	network := "udp"
	if before, after, ok := strings.Cut(address, ":"); ok &&
		(strings.EqualFold(before, "udp") || strings.EqualFold(before, "tcp")) {
		network, address = strings.ToLower(before), strings.TrimPrefix(after, "//")
	}
	host, port := address, "514"
	if net.ParseIP(strings.Trim(address, "[]")) == nil && strings.Contains(address, ":") {
		var err error
		host, port, err = net.SplitHostPort(address)
		if err != nil {
			return invalid("an IPv6 address with a port is written [::1]:514")
		}
	}
	host = strings.Trim(host, "[]")
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return invalid(strconv.Quote(port) + " is not a port")
	}
	if host == "" || strings.ContainsAny(host, " \t/@,") {
		return invalid("there is no host")
	}
	return network + ":" + net.JoinHostPort(host, port), nil
}
