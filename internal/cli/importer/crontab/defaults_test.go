package crontab

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// importOnHost imports a crontab on a host that has only the given files. In paths and in the output, ROOT stands for
// the root of that host.
func importOnHost(t *testing.T, files map[string]string, path, text string, mode fs.FileMode) string {
	t.Helper()
	t.Setenv("SUDO_UID", "")
	root := t.TempDir()
	write := func(path, text string, mode fs.FileMode) {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range files {
		write(filepath.Join(root, name), text, 0o644)
	}
	text = strings.ReplaceAll(text, "ROOT", root)
	if !isStream(path) {
		path = filepath.Join(root, path)
		write(path, text, mode)
	}
	translation := draft.NewTranslation()
	source := draft.Source{Path: path, Lines: strings.Split(text, "\n")}
	if err := translate(translation, source, readHost(root)); err != nil {
		t.Fatal(err)
	}
	if err := translation.Finish(); err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(translation.Render(), root, "ROOT")
}

// TestDefaults has cases for each row of the table in internal/cli/importer/defaults.md.
func TestDefaults(t *testing.T) {
	type files = map[string]string
	const job, systemJob = "@daily /srv/a\n", "@daily nobody /srv/a\n"
	const pam = "session required pam_env.so\nsession required pam_env.so envfile=/etc/default/locale\n" +
		"session required pam_limits.so\n"
	mailer := files{"usr/sbin/sendmail": ""}
	for _, test := range []struct {
		name       string
		host       files
		path, text string
		mode       fs.FileMode
		// want has one regular expression per line. An expression that starts with ! must not match.
		want string
	}{
		{name: "start: on schedule", text: job, want: "^autostart=false\n^schedule=@daily\n!^; (differs|left out)"},
		{name: "start: at boot", text: "@reboot /srv/a\n", want: "^; differs: .* each start of the daemon\n!autostart"},
		{name: "start: a dot in the name", path: "etc/cron.d/a.off", text: systemJob, want: "whose name\n!^schedule"},
		{name: "start: a dot under cronie", host: files{"usr/sbin/crond": ""}, path: "etc/cron.d/a.cron",
			text: systemJob, want: "!whose name"},
		{name: "start: no newline", path: "etc/crontab", text: "@reboot root a", want: "a newline\n^autostart=false"},
		{name: "start: writable", path: "etc/cron.d/a", text: systemJob, mode: 0o664, want: "can write\n!^schedule"},
		{name: "copy: a dot in the name", path: "cron.d/a.off", text: systemJob, want: "whose name\n!^schedule"},
		{name: "copy: a renamed folder", path: "cron.d.old/a.off", text: systemJob, want: "whose name\n!^schedule"},
		{name: "copy: beside the original", host: files{"a": systemJob}, path: "a.off", text: systemJob, want: "!^schedule"},
		{name: "copy: beside its script", host: files{"a": "true\n"}, path: "a.cron", text: systemJob, want: "^schedule"},
		{name: "copy: a backup under cronie", host: files{"usr/sbin/crond": ""}, path: "cron.d/#a#",
			text: systemJob, want: "backup\n!^schedule"},
		{name: "copy: no newline", path: "crontab", text: "@daily root a", want: "a newline\n!^schedule"},
		{name: "copy: writable", path: "cron.d/a", text: systemJob, mode: 0o664, want: "^schedule"},
		{name: "copy: a backup in the spool", path: "crontabs/nobody.save", text: job, want: "!^schedule"},
		{name: "start: no job", text: "# none\nA=1\n", want: "^; left out: .* has no job"},

		{name: "user: of the spool", path: "var/spool/cron/crontabs/nobody", text: job, want: "^user=nobody"},
		{name: "user: of a pipe", host: files{"var/spool/cron/crontabs/nobody": "# header\n" + job},
			path: "/dev/stdin", text: job, want: "^user=nobody\n^.group:cron-nobody.$\n!differs"},
		{name: "user: sixth field", text: systemJob, want: "^user=nobody\n'exec /srv/a'\n!differs"},
		{name: "user: unknown sixth field", text: "@daily no-such-user /bin/true\n",
			want: "^; differs: .* If it is a user"},
		{name: "user: a command of that name", host: files{"bin/nobody": ""}, text: "PATH=ROOT/bin\n" + systemJob,
			want: "'exec nobody /srv/a'\n^; differs: .* If it is a user"},
		{name: "user: a command with flags", text: "@daily nobody -x\n", want: "'exec nobody -x'\n!differs"},
		{name: "user: an interpreter", text: "@daily php9 /srv/a\n", want: "!differs"},

		{name: "stdin", text: job, want: "^stdin=null"},
		{name: "shell", text: "@daily /bin/true\n", want: "^command=/bin/sh -c 'exec /bin/true'"},

		{name: "environment", text: "LOGNAME=a\nMAILTO=b\n" + systemJob,
			want: `LOGNAME="nobody",USER="nobody",SHELL="/bin/sh",PATH="/usr/bin:/bin",MAILTO="b"$` + "\n!env_files"},
		{name: "environment: blanks", text: "A=' a '\n" + job, want: `A=" a"`},
		{name: "environment: PAM", host: files{"etc/pam.d/cron": pam, "etc/environment": "export A=\"a\"\n"}, text: job,
			want: "^env_files=-ROOT/etc/environment, -ROOT/etc/default/locale$\n!differs"},
		{name: "environment: PAM's syntax", host: files{"etc/pam.d/cron": pam, "etc/environment": "A=1\nB=a#b\n"},
			text: job, want: "^; differs: environment=ROOT/etc/environment:2:"},
		{name: "environment: pam_env.conf", host: files{"etc/pam.d/cron": pam,
			"etc/security/pam_env.conf": "A DEFAULT=1"},
			text: job, want: "^; differs: environment=ROOT/etc/security/pam_env.conf:1:"},
		{name: "limits", text: systemJob, want: "^; left out: limits=ROOT/etc/security/limits.d/a.conf:2:",
			host: files{"etc/pam.d/cron": pam, "etc/security/limits.d/a.conf": "other - nproc 9\n* - nofile 9\n"}},

		{name: "folder: home", text: "HOME=ROOT\n" + job, want: "^directory=ROOT$"},
		{name: "folder: no home", text: "HOME=ROOT/none\n" + job, want: "^directory=/$"},
		{name: "folder: no home on Debian", host: files{"usr/sbin/cron": "", "var/spool/cron/crontabs/a": ""},
			text: "HOME=ROOT/none\n" + job, want: "^directory=ROOT/var/spool/cron$"},

		{name: "restart", text: job, want: "^autorestart=false\n^startretries=0"},
		{name: "overlap", text: job, want: "^overlap=allow"},
		{name: "time zone", text: "CRON_TZ=Asia/Tokyo\n" + job,
			want: "^; differs: CRON_TZ\n^schedule_timezone=Asia/Tokyo"},
		{name: "stop", text: job, want: "^; unlike cron, .* stops a run\n!time_limit\n!kill_tree"},

		{name: "output: mailed", host: mailer, text: job, want: "^; differs: output=mail\n^redirect_stderr=true"},
		{name: "output: errors are mailed", host: mailer, text: "@daily a 2>&1 >/dev/null\n", want: "output=mail"},
		{name: "output: redirected", host: mailer, text: "@daily a >>/var/log/a 2>&1\n", want: "!differs"},
		{name: "output: mail is off", host: mailer, text: "MAILTO=\n" + job, want: "!^; (differs|left out)"},
		{name: "output: MAILTO", text: "MAILTO=ops\n" + job, want: "^; left out: MAILTO=ops"},
		{name: "output: MAILTO is replaced", text: "MAILTO=ops\n" + job + "MAILTO=\n" + job,
			want: "^; left out: MAILTO=ops"},
		{name: "created folders", text: job, want: "!_directory\n!mkdir"},
	} {
		t.Run(test.name, func(t *testing.T) {
			out := importOnHost(t, test.host, cmp.Or(test.path, "jobs"), test.text, cmp.Or(test.mode, 0o644))
			for line := range strings.SplitSeq(test.want, "\n") {
				pattern, absent := strings.CutPrefix(line, "!")
				if regexp.MustCompile("(?m)"+pattern).MatchString(out) == absent {
					t.Errorf("want %s in\n%s", line, out)
				}
			}
		})
	}
}

func TestPipesGetDifferentGroups(t *testing.T) {
	var groups []string
	for i := range 2 {
		out := importOnHost(t, nil, "/dev/stdin", fmt.Sprintf("@daily /srv/backup %d\n", i), 0)
		groups = append(groups, regexp.MustCompile(`\[group:.*`).FindString(out))
	}
	if groups[0] == groups[1] {
		t.Errorf("both crontabs become %s", groups[0])
	}
}

func TestPipeUnderSudo(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	t.Setenv("SUDO_UID", draft.LookupUser("nobody").Uid)
	translation := draft.NewTranslation()
	pipe := draft.Source{Path: os.DevNull, Lines: []string{"@daily /srv/a"}}
	if err := translate(translation, pipe, readHost(t.TempDir())); err != nil {
		t.Fatal(err)
	}
	if got := translation.Programs[0].Option("user"); got == nil || got.Value != "nobody" {
		t.Errorf("user = %+v, want nobody", got)
	}
}
