package ctl

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

// logInToFake makes a fake cluster the current context, which is called prod.
func logInToFake(t *testing.T) *fake {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	cluster := &fake{replies: map[string]any{"supervisor.getVersion": apiVersion, "ops.on": []any{nodeReply("n1", true)}}}
	text, _ := startFakeCluster(t, cluster)
	if got := runWithoutFile(t, "login", text, "--name", "prod"); got.exit != exitSuccess {
		t.Fatalf("login: %+v", got)
	}
	return cluster
}

func TestFileWinsIfItsDaemonAnswers(t *testing.T) {
	logInToFake(t)
	open, locked := newFake(t, map[string]any{"supervisor.getVersion": apiVersion}), newFake(t, nil)
	locked.login = "u:p"
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("the probe has sent credentials")
		}
		io.WriteString(w, "<html>another service</html>")
	}))
	defer other.Close()
	port := func(url string) string {
		return "[inet_http_server]\nusername=u\npassword=x\nport=" + strings.TrimPrefix(url, "http://") + "\n"
	}
	const first, second = "supervisord.conf", "etc/supervisord.conf"
	const down = "[unix_http_server]\nfile=%(here)s/none\n"
	for name, tt := range map[string]struct {
		files         map[string]string
		winner, loser string
	}{
		"no file":           {},
		"answers":           {files: map[string]string{first: port(open.url)}, winner: first},
		"asks for a login":  {files: map[string]string{first: port(locked.url)}, winner: first},
		"second answers":    {files: map[string]string{first: down, second: port(open.url)}, winner: second},
		"client's section":  {files: map[string]string{first: port(open.url), second: "[supervisorctl]\n"}, winner: second},
		"down":              {files: map[string]string{second: down}, loser: second},
		"another service":   {files: map[string]string{first: port(other.URL)}, loser: first},
		"no server section": {files: map[string]string{first: "[supervisord]\n"}, loser: first},
	} {
		t.Run(name, func(t *testing.T) {
			enterFolder(t, tt.files)
			o, err := readOptions([]string{"supervisorctl", "status"})
			usesContext := o.cluster() != nil
			if err != nil || o.configPath != tt.winner || o.target.skippedFile != tt.loser || usesContext != (tt.winner == "") {
				t.Errorf("got the file %q and %+v, %v; want %+v", o.configPath, o.target, err, tt)
			}
		})
	}
}

func TestSweepingCommandsNeedContext(t *testing.T) {
	cluster := logInToFake(t)
	enterFolder(t, map[string]string{"supervisord.conf": "[supervisord]\n", "supvisors.conf": "[app:shop]\ncontext=prod\n"})
	isRefused := func(line string) bool {
		cluster.takeCalls()
		got := runWithoutFile(t, strings.Fields(line)...)
		return got.exit == exitInvalidArgs && strings.Contains(got.errOut, "--context prod") && cluster.takeCalls() == nil
	}
	sweeping := []string{
		"shutdown", "reload --nodes n1", "sshutdown", "sreload", "start all", "stop web all", "restart *", "stop !web",
		"signal HUP all", "clear *:*", "update all", "stop_application", "restart_process CONFIG all",
	}
	for _, line := range sweeping {
		if !isRefused(line) || isRefused("--context prod "+line) {
			t.Errorf("%s must be refused without --context, and only then", line)
		}
	}
	for _, line := range []string{"status all", "pid all", "stop web", "stop web* !web1", "update", "stop shop all"} {
		if isRefused(line) {
			t.Errorf("%s was refused", line)
		}
	}
	text, _ := startFakeCluster(t, cluster)
	t.Setenv(loginVariable, text)
	if i := slices.IndexFunc(sweeping, isRefused); i >= 0 {
		t.Errorf("%s was refused with %s", sweeping[i], loginVariable)
	}
}

func TestContextWarnsOfLocalNames(t *testing.T) {
	logInToFake(t)
	enterFolder(t, map[string]string{"supervisord.conf": "[supervisorctl]\nlocal_names=true\n"})
	for line, want := range map[string]bool{"stop web": true, "stop web --nodes n1": false, "status": false} {
		got := runWithoutFile(t, strings.Fields("--context prod "+line)...)
		if strings.Contains(got.errOut, "local_names in supervisord.conf has no effect") != want {
			t.Errorf("%s: got %+v, want a warning = %v", line, got, want)
		}
	}
}

func TestProcessesOfSkippedFileNeedContext(t *testing.T) {
	cluster := logInToFake(t)
	enterFolder(t, map[string]string{
		"supervisord.conf": "[supervisord]\n[include]\nfiles=conf.d/*.ini\n[group:shop]\nprograms=web\n" +
			"[program:web]\nuser=only-in-container\n[program:cron]\n[program:pool]\nnumprocs=%(ENV_NONE_SUCH)s\n",
		"conf.d/mail.ini":      "[program:mail]\nnumprocs=2\nprocess_name=m%(process_num)02d\n",
		"etc/supervisord.conf": "[include]\nfiles=%(ENV_NONE_SUCH)s/*\n[eventlistener:watch]\n",
	})
	isRefused := func(line string) bool {
		cluster.takeCalls()
		got := runWithoutFile(t, strings.Fields(line)...)
		return got.exit == exitInvalidArgs && strings.Contains(got.errOut, "--context prod") && cluster.takeCalls() == nil
	}
	for _, line := range []string{
		"stop shop:*", "stop shop:", "stop shop", "restart blog shop:web", "start cron:*", "signal HUP cron", "clear sh*",
		"stop mail:m01", "stop pool:p7", "stop watch", "remove shop", "add cron", "update shop", "fg cron",
		"stop_application shop", "restart_process CONFIG shop:web", "disable web", "start_args cron -v",
	} {
		if !isRefused(line) || isRefused("--context prod "+line) {
			t.Errorf("%s must be refused without --context, and only then", line)
		}
	}
	for _, line := range []string{
		"status shop:*", "tail cron", "stop blog:*", "stop blog:web", "stop shop:worker", "stop mail:m02",
		"stop s* !shop:web", "signal cron blog", "start_args blog cron", "rollback shop", "scale shop:web=2",
	} {
		if isRefused(line) {
			t.Errorf("%s was refused", line)
		}
	}
	write(t, "conf.d/mail.ini", "[program:mail]\na mistake\n")
	if !isRefused("stop mail") {
		t.Error("a mistake in an included file has sent the command to the context")
	}
}
