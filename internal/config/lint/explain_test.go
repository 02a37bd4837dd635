package lint

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// explained loads a configuration and returns its errors and warnings with their hints.
func explained(t *testing.T, text string) (lines []string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "conf")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load(path, config.Flags{}, nil)
	var bad *config.Error
	if !errors.As(err, &bad) {
		bad = &config.Error{Warnings: cfg.Warnings}
	}
	doc, err := ini.Parse(path, text)
	if err != nil {
		t.Fatal(err)
	}
	found, warnings := Explain(doc, filepath.Dir(path), ThisMachine(), bad.Problems, bad.Warnings)
	for _, p := range append(found, warnings...) {
		p.Pos.File = ""
		lines = append(lines, p.Reveal().String())
	}
	return lines
}

func TestExplain(t *testing.T) {
	const daemon = "[supervisord]\nlogfile=NONE\npidfile=/tmp/x\n"
	tests := []struct {
		name, conf string
		want       []string
	}{
		{"all is well", "[program:a]\ncommand=true", nil},
		{"slip of the keyboard", "[program:a]\ncommand=true\nautorestrat=true",
			[]string{"autorestrat: unknown option: write autorestart"}},
		{"slip in an option of ours",
			"[program:a]\ncommand=true\nready_chek=notify\nrestart_signal_when_file_changed=HUP",
			[]string{"write ready_check", "write restart_on_change_signal"}},
		{"slip in the defaults", "[program-default]\nautorestrat=true",
			[]string{"[program-default] autorestrat: unknown option: write autorestart"}},
		{"mistake in the defaults",
			"[program-default]\nautorestart=yess\n[program:a]\ncommand=true\n[program:b]\ncommand=true",
			[]string{"[program-default] autorestart: invalid 'autorestart' value 'yess' (expected"}},
		{"option of the daemon", "[program:a]\ncommand=true\nlogfile_backups=1\nminfds=9",
			[]string{"write stdout_logfile_backups", "it belongs to [supervisord]"}},
		{"unknown section", "[programs:a]\ncommand=true", []string{"[programs:a]: unknown section: write [program:a]"}},
		{"only the error of a section", "[program:a]\nstartsecs=soon\ncommand=true\nautostart=true\nstart_after=b",
			[]string{"startsecs: invalid literal for int() with base 10: 'soon' (",
				"start_after: unknown option: write depends_on"}},
		{"slip beside an error", "[program:a]\nstartsecs=soon\ncomand=true",
			[]string{"startsecs: ", "does not specify a command", "comand: unknown option: write command"}},
		{"variable that is not set", "[program:a]\ncommand=%(ENV_NONE_SUCH)s",
			[]string{"contains names ('ENV_NONE_SUCH') which cannot be expanded (the environment of the daemon has no such variable"}},
		{"percent sign", "[program:a]\ncommand=date +%Y", []string{"(a percent sign is written %%"}},
		{"comment between quotes", "[program:a]\ncommand=true\nenvironment=A=\"b ;c\"",
			[]string{"a ; after a space begins a comment, even inside quotes"}},
		{"comment in a number", "[program:a]\ncommand=true\nstartsecs=5;five",
			[]string{"a comment begins only after a space, so write 5 ;"}},
		{"several processes", "[program:a]\ncommand=true\nnumprocs=2",
			[]string{"(add process_name=%(program_name)s_%(process_num)02d)"}},
		{"number", "[program:a]\ncommand=true\nstartsecs=5sec", []string{"'5sec' (the unit is seconds: write 5)"}},
		{"size without B", "[program:a]\ncommand=true\nstdout_logfile_maxbytes=50M", []string{"(write 50MB)"}},
		{"letter after the bracket",
			"[program:a]\ncommand=true\nnumprocs=2\nprocess_name=%(program_name)_%(process_num)d",
			[]string{"write %(program_name)s"}},
		{"text as a number", "[program:a]\ncommand=true\nstdout_logfile=/tmp/%(program_name)d.log",
			[]string{"write %(program_name)s"}},
		{"option of another kind", "[program:a]\ncommand=true\nsocket=tcp://127.0.0.1:1\nbuffer_size=5",
			[]string{"it belongs to [fcgi-program:x]", "it belongs to [eventlistener:x]"}},
		{"groups of a program", "[program:a]\ncommand=true\ngroup=www-data",
			[]string{"the program has the groups of its user"}},
		{"options of the daemon and of a cluster",
			"histori=false\nleftover=keep\nrestore_stat=true\n[inet_http_server]\nport=1\nallowed_host=a\npasswor=b\n[rpcinterface:supvisors]\nsupvisors_list=localhost\n" +
				"rules_file=a.xml\nsynchro_option=LIST\n[user:a]\npassword=b\nrol=admin",
			[]string{"write role", "write history", "write leftovers", "write restore_state", "write allowed_hosts",
				"write password", "write rules_files", "write synchro_options"}},
		{"plugins", "[ctlplugin:serialrestart]\nx=1\n[rpcinterface:multivisor]\nx=1\n[rpcinterface:other]\nx=1",
			[]string{"restart --rolling", "event listener", "plugins in Python cannot be loaded"}},
		{"quotes", "[program:a]\ncommand=true\nstopsignal=\"INT\"", []string{"remove the quotes"}},
		{"unknown user", "[program:a]\ncommand=true\nuser=no-such-user",
			[]string{"Invalid user name no-such-user (add the user, or name another one)"}},
		{"cluster on default options", "[inet_http_server]\nport=1\n[rpcinterface:supvisors]", nil},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) { wantEach(t, explained(t, daemon+test.conf+"\n"), test.want...) })
	}
}

// TestOptionsAreKnown checks that every suggested replacement for an unknown option is a real option.
func TestOptionsAreKnown(t *testing.T) {
	text := "[supervisord]\n[program-default]\n"
	for _, key := range config.KnownOptions()[config.ProgramDefault] {
		text += key + "=\n"
	}
	for _, line := range explained(t, text) {
		if strings.Contains(line, "unknown option") {
			t.Error(line)
		}
	}
}

func TestAnnotationIsNoTypo(t *testing.T) {
	for key, want := range map[string]string{"comment": "", "notes": "", "owner": "", "node": "write nodes"} {
		if got := suggestOption("program:x", key); got != want {
			t.Errorf("%s: got %q, want %q", key, got, want)
		}
	}
}

func TestMisplacedOptionOfProgram(t *testing.T) {
	for _, tt := range []struct{ section, key, want string }{
		{section: "app:x", key: "memory_max", want: "it belongs to [program:x]"},
		{section: "group:x", key: "directory", want: "it belongs to [program:x]"},
		{section: "program:x", key: "memory-max", want: "write memory_max"},
		{section: "program:x", key: "copy_every", want: "it belongs to [app:x]"},
	} {
		if got := suggestOption(tt.section, tt.key); got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}
