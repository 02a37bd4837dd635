package deploy

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

// appsSite is a config.Site that has only apps.
type appsSite []config.AppSource

func (appsSite) Nick(*config.Config) string               { return "n1" }
func (appsSite) Sets(*config.Config) []config.Set         { return nil }
func (s appsSite) Apps(*config.Config) []config.AppSource { return s }

func TestClashesBetweenApps(t *testing.T) {
	for _, tt := range []struct{ a, b, want string }{
		{a: "service=web:80", b: "service=web:81", want: "the service web"},
		{a: "address=192.0.2.1/24", b: "address=192.0.2.1/24", want: "the floating address 192.0.2.1"},
		{a: "port=8000\nreplicas=2", b: "service=web:8001", want: "the port 8001"},
		{a: "stdout_logfile=@/log", b: "stderr_logfile=@/log", want: "the file @/log"},
		{b: "stdout_logfile=@/a/log", want: "the file @/a/log"},
		{a: "state_directory=x", b: "state_directory=x", want: "the state_directory x"},
		{a: "runtime_directory=x", b: "runtime_directory=x", want: "the runtime_directory x"},
		{a: "state_directory=x", b: "runtime_directory=x"},
		{a: "stdout_logfile=/dev/null", b: "stdout_logfile=/dev/null"},
	} {
		t.Run(tt.b, func(t *testing.T) {
			dir := t.TempDir()
			var site appsSite
			for name, options := range map[string]string{"a": tt.a, "b": tt.b} {
				text := "[app:" + name + "]\nuser=" + strconv.Itoa(os.Getuid()) + "\n[program:p]\ncommand=true\n" + options
				folder := filepath.Join(dir, name)
				if err := (files{config.AppFile: []byte(strings.ReplaceAll(text, "@", dir))}).write(folder); err != nil {
					t.Fatal(err)
				}
				site = append(site, config.AppSource{Name: name, Version: 1, Dir: folder, DefaultPath: folder})
			}
			if err := os.WriteFile(dir+"/conf", []byte("[supervisord]\nfleet=true\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			cfg, err := config.Load(dir+"/conf", config.Flags{Site: site}, nil)
			if err == nil {
				err = errors.Join(cfg.AppError("a"), cfg.AppError("b"))
			}
			if err != nil {
				t.Fatal(err)
			}
			var found []string
			for _, c := range findClaims(cfg).clashes() {
				found = append(found, strings.ReplaceAll(c.String(), dir, "@"))
			}
			if got := strings.Join(found, ", "); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
