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

// LogSpec is what a program section says about one of its two output streams.
type LogSpec struct {
	File   string `json:"File"`           // path; "" for none (NONE), "AUTO" for a file in childlogdir
	Syslog bool   `json:"Syslog"`         // also or only to syslog
	Auto   bool   `json:"Auto,omitempty"` // File stands for AUTO; never in a configuration
	// Printed sends each line to the stdout of the daemon, after the process name. No configuration sets it.
	Printed       bool  `json:"Printed"`
	MaxBytes      int64 `json:"MaxBytes"`      // size that triggers a rotation, 0 never
	Backups       int   `json:"Backups"`       // old files kept
	CaptureBytes  int64 `json:"CaptureBytes"`  // stdout_capture_maxbytes, 0 switches capture mode off
	EventsEnabled bool  `json:"EventsEnabled"` // PROCESS_LOG events

	Copies   []string  `json:"Copies,omitempty"`   // files that get the same as File
	Servers  []string  `json:"Servers,omitempty"`  // syslog servers, each as udp:HOST:PORT or tcp:HOST:PORT
	Format   LogFormat `json:"Format,omitempty"`   // of lines in files
	Compress bool      `json:"Compress,omitempty"` // old files
	RotateAt string    `json:"RotateAt,omitempty"` // a schedule; "" for none
	// Owner owns new files. Nil means the owner of the previous file, and at first the user of the daemon.
	Owner *Owner `json:"Owner,omitempty"`
	// Mode has the permissions of new files. 0 means those of the previous file, and at first what the umask leaves.
	Mode int `json:"Mode,omitempty"`
}

// Owner is a user and a group; -1 stands for those of the daemon.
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
	FormatRaw  LogFormat = 0 // as the program writes them
	FormatTime LogFormat = 1 // each after its time
	FormatJSON LogFormat = 2 // each as an object
)

var logFormatNames = []string{"raw", "time", "json"}

// String returns the value of log_format.
func (f LogFormat) String() string { return logFormatNames[f] }

// ParseLogFormat reads a value of log_format, in any case.
func ParseLogFormat(s string) (LogFormat, error) { return parseWord[LogFormat](logFormatNames, s) }

// ParseRotateAt reads a value of log_rotate_at: daily, hourly, or five fields of cron.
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

// NextRotation returns the first time after another one at which the log is rotated, zero without log_rotate_at.
func (l *LogSpec) NextRotation(after time.Time) time.Time {
	if l.RotateAt == "" {
		return time.Time{}
	}
	at, err := schedule.Parse(l.RotateAt, time.Local)
	if err != nil { // it was one when the configuration was read
		return time.Time{}
	}
	return at.Next(after)
}

// SyslogTarget is the target of a log that stands for the syslog of the host. With @ and a server behind it, it is that server.
const SyslogTarget = "syslog"

// logTargets finds the commas that separate targets: others belong to the name of a file.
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

// ParseSyslogServer reads syslog@[udp:|tcp:]HOST[:PORT]. It returns "" for a target that is none, else the server as in LogSpec.
func ParseSyslogServer(target string) (string, error) {
	word, address, isServer := strings.Cut(target, "@")
	if !isServer || !strings.EqualFold(strings.TrimSpace(word), SyslogTarget) {
		return "", nil
	}
	wrong := func(why string) (string, error) {
		return "", fmt.Errorf("%q is not syslog@[udp:|tcp:]HOST[:PORT]: %s", target, why)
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
			return wrong("an IPv6 address with a port is written [::1]:514")
		}
	}
	host = strings.Trim(host, "[]")
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return wrong(strconv.Quote(port) + " is no port")
	}
	if host == "" || strings.ContainsAny(host, " \t/@,") {
		return wrong("there is no host")
	}
	return network + ":" + net.JoinHostPort(host, port), nil
}
