package config

import (
	"reflect"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// TestLogs checks the parsed values of the log options that Supervisor does not have.
func TestLogs(t *testing.T) {
	t.Setenv("HOME", "/tmp")
	for options, want := range map[string]process.LogSpec{
		"log_format=\nlog_compress=\n":       {File: "AUTO"},
		"log_format=JSON\nlog_compress=on\n": {File: "AUTO", Format: process.FormatJSON, Compress: true},
		"log_rotate_at=Daily\n":              {File: "AUTO", RotateAt: "@daily"},
		"log_rotate_at=@hourly\n":            {File: "AUTO", RotateAt: "@hourly"},
		"log_rotate_at=30 3 * * Mon\n":       {File: "AUTO", RotateAt: "30 3 * * mon"},
		"log_mode=0640\nlog_owner=12:34\n": {
			File:  "AUTO",
			Mode:  0o640,
			Owner: &process.Owner{UID: 12, GID: 34},
		},
		"log_mode=600\nlog_owner=0\n":                {File: "AUTO", Mode: 0o600, Owner: &process.Owner{GID: -1}},
		"stdout_logfile=/tmp/a,b , c\n":              {File: "/tmp/a,b , c"},
		"stdout_logfile=/tmp/a,syslog.txt\n":         {File: "/tmp/a,syslog.txt"},
		"stdout_logfile=~/a , /tmp/%(program_name)s": {File: "/tmp/a", Copies: []string{"/tmp/p"}},
		"stdout_logfile=/dev/stdout,/tmp/a,/tmp/b":   {File: "/tmp/a", Copies: []string{"/dev/stdout", "/tmp/b"}},
		"stdout_logfile=AUTO,/dev/stdout, Syslog":    {File: "AUTO", Copies: []string{"/dev/stdout"}, Syslog: true},
		"stdout_logfile=NONE,syslog@logs":            {Servers: []string{"udp:logs:514"}},
		"stdout_logfile=syslog,/tmp/a":               {File: "/tmp/a", Syslog: true},
		"stdout_logfile=syslog@TCP:10.0.0.1:601,syslog@[::1]:9,syslog@udp:fe80::1,syslog@tcp://h,syslog@tcp:h:514": {
			Servers: []string{"tcp:10.0.0.1:601", "udp:[::1]:9", "udp:[fe80::1]:514", "tcp:h:514"}},
	} {
		c := mustLoad(t, daemon+program+options)
		want.MaxBytes, want.Backups = 50<<20, 10
		if got := only(t, c).Stdout; !reflect.DeepEqual(got, want) {
			t.Errorf("%s:\ngot  %+v\nwant %+v", options, got, want)
		}
		if len(c.Warnings) > 0 {
			t.Errorf("%s: %v", options, c.Warnings)
		}
	}
}

func TestLogProblems(t *testing.T) {
	for option, want := range map[string]string{
		"log_format=xml":                          `"xml" is not one of raw, time, json`,
		"log_rotate_at=sometimes":                 `"sometimes" is not daily, hourly, or five fields of cron such as 30 3 * * *`,
		"log_rotate_at=61 * * * *":                `"61 * * * *" is not daily, hourly, or five fields of cron: `,
		"log_rotate_at=@every 1m":                 `"@every 1m" is not daily, hourly, or five fields of cron such as 30 3 * * *`,
		"log_compress=perhaps":                    `not a valid boolean value: 'perhaps'`,
		"log_mode=rw":                             `Invalid log_mode value rw`,
		"log_mode=4755":                           `Invalid log_mode value 4755`,
		"log_mode=0440":                           `with mode 0440 the owner of a log cannot read and write it: add 0600`,
		"log_owner=nosuchuser":                    `Invalid log_owner value nosuchuser`,
		"stdout_logfile=/tmp/a,/nowhere/b":        `The directory named as part of the path /nowhere/b does not exist`,
		"stdout_logfile=/tmp/a,/tmp//a":           `/tmp//a is listed twice`,
		"stderr_logfile=syslog@127.0.0.1:many":    `"syslog@127.0.0.1:many" is not syslog@[udp:|tcp:]HOST[:PORT]: "many" is not a port`,
		"stdout_logfile=syslog@":                  `"syslog@" is not syslog@[udp:|tcp:]HOST[:PORT]: there is no host`,
		"stdout_logfile=/tmp/a,syslog@udp::514":   `"syslog@udp::514" is not syslog@[udp:|tcp:]HOST[:PORT]: there is no host`,
		"stdout_logfile=/tmp/a,syslog@fe80::1::9": `"syslog@fe80::1::9" is not syslog@[udp:|tcp:]HOST[:PORT]: an IPv6 address with a port is written [::1]:514`,
	} {
		key, _, _ := strings.Cut(option, "=")
		_, _, err := loadText(t, daemon+program+option+"\n", Flags{})
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "program:p") ||
			!strings.Contains(err.Error(), key) {
			t.Errorf("%s: %v", option, err)
		}
	}
}
