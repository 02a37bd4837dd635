package ctl

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/ptytest"
)

func TestSuggestions(t *testing.T) {
	server := newFake(t, loadReplies(t, "supervisor.json"))
	dir := t.TempDir()
	conf := filepath.Join(dir, "ctl.conf")
	write(t, conf, "[supervisorctl]\nserverurl="+server.url+"\n")
	write(t, filepath.Join(dir, "wrong.conf"), "")
	for line, want := range map[string]string{
		"-c " + conf + " st":                                       "start status stop",
		"-c " + conf + " start cat pair:":                          "pair:pair_00 pair:* pair:pair_01",
		"-s " + server.url + " -c " + conf + " restart ca":         "cat café",
		"--serverurl=" + server.url + " -c" + conf + " restart ca": "cat café",
		"-s http://127.0.0.1:1 -c " + conf + " start ":             "",
		"-c " + dir + "/wrong.conf start ":                         "",
		"--ser":                                                    "--serverurl",
		"-c ":                                                      "file",
		"-s x --history_file ":                                     "file",
		"-s ":                                                      "",
		"deploy ":                                                  "file",
		"data save shop ":                                          "file",
		"-c " + conf + " data save ":                               "",
		"-c " + conf + " data ":                                    "save move restore",
		"--bogus ":                                                 "",
		"-c " + conf + " start -":                                  "--nodes -h --help",
	} {
		var out, errOut outcome
		exit := run(t.Context(), append([]string{"supervisorctl", "completion", "words"}, strings.Split(line, " ")...),
			nil, &out, &errOut)
		got := strings.Join(strings.Fields(out.String()), " ")
		if exit == 1 {
			got += "file"
		}
		if got != want || errOut.String() != "" {
			t.Errorf("%s: %q %q, want %q", line, got, errOut.String(), want)
		}
	}
}

// TestCompletionInShells loads the completion script into real shells, and completes process names from a
// running server.
func TestCompletionInShells(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink(os.Args[0], filepath.Join(dir, "supervisorctl")); err != nil {
		t.Fatal(err)
	}
	for shell, c := range map[string]struct{ args, load string }{
		"bash": {"--norc --noprofile", "source <(supervisorctl completion bash)"},
		"zsh":  {"-f", "autoload -Uz compinit; compinit -D; source <(supervisorctl completion zsh)"},
		"fish": {"--no-config", "supervisorctl completion fish | source"},
	} {
		t.Run(shell, func(t *testing.T) {
			path, err := exec.LookPath(shell)
			if err != nil {
				t.Skipf("needs %[1]s: sudo apt-get install %[1]s", shell)
			}
			one := map[string]any{"group": "pair", "name": "one", "pid": 7}
			server := newFake(t, map[string]any{
				"supervisor.getVersion":        "3.0",
				"supervisor.getAllProcessInfo": []any{one},
				"supervisor.getProcessInfo":    one,
			})
			home := t.TempDir()
			conf := filepath.Join(home, "ctl.conf")
			write(t, conf, "[supervisorctl]\nserverurl="+server.url+"\n")
			master, slave := ptytest.Open(t)
			s := &session{
				t:      t,
				in:     master,
				cmd:    exec.Command(path, strings.Fields(c.args)...),
				exited: make(chan struct{}),
			}
			s.cmd.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "SUPERVISORCTL_UNDER_TEST=1",
				"TERM=xterm", "HOME="+home, "XDG_DATA_HOME="+home)
			s.cmd.Stdin, s.cmd.Stdout, s.cmd.Stderr = slave, slave, slave
			s.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
			s.start()
			slave.Close()
			go io.Copy(&s.out, master)
			s.send(c.load + "; echo load''ed\r")
			s.expect("loaded\r\n")
			s.send("supervisorctl -c " + conf + " pi\tpair:o\t\r") // The tabs complete the line to "pid pair:one".
			expectCall(t, server, `supervisor.getProcessInfo ["pair:one"]`)
			s.send("exit\r")
			s.expectExit(0)
		})
	}
}
