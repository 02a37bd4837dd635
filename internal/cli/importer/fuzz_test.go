package importer

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fuzzFormat checks that any input is either rejected with a line number, or translated into a valid
// configuration.
func fuzzFormat(f *testing.F, name string, seeds ...string) {
	for _, seed := range seeds {
		f.Add(seed)
	}
	path := filepath.Join(f.TempDir(), name)
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "EnvironmentFile") || strings.Contains(text, "env_file") ||
			strings.Contains(text, "include") {
			t.Skip("it names other files")
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		result, err := translate([]string{path})
		if err != nil && !strings.HasPrefix(err.Error(), path+":") {
			t.Fatal(err)
		}
		if err == nil {
			result.Render()
		}
	})
}

func FuzzProcfile(f *testing.F) { fuzzFormat(f, "Procfile", "web: A=1 a 'b ;c' %\nrelease: /b\n") }

func FuzzCrontab(f *testing.F) {
	fuzzFormat(f, "crontab", "A='b'\nSHELL=\n*/5 1-3 * * sun a\\% %b\n@reboot root c\n")
}

func FuzzUnit(f *testing.F) {
	fuzzFormat(f, "a@b.service",
		"[Unit]\nAfter=a.service\n[Service]\nType=oneshot\nEnvironment=\"A=b c\"\nRestart=always\n"+

			"ExecStart=-@/a %i ${A} $B \\\n \\x41 ; b\nLimitAS=1G:2G\nMemoryMax=1M\nRestartSec=1s\nCapabilityBoundingSet=~A\n")
}

func FuzzPM2(f *testing.F) {
	fuzzFormat(f, "dump.pm2",
		`{"apps":[{"script":"a.js","args":["b"],"env":{"A":"'"},"instances":2,"kill_timeout":1}]}`,
		"// a\n[{pm_exec_path: '/a', status: 'stopped', NODE_APP_INSTANCE: 1, cron: '@daily',},]")
}

func FuzzCompose(f *testing.F) {
	fuzzFormat(f, "process-compose.yml", "processes:\n a: &a {command: a, environment: ['A=${B}'], replicas: 2}\n"+
		" b: {<<: *a, depends_on: {a: {condition: x}}, readiness_probe: {http_get: {port: 1}}}\n")
}

func FuzzPlugins(f *testing.F) {
	fuzzFormat(f, "a.conf", "[program:a]\ndependent_startup=true\ndependent_startup_wait_for=a:exited\n"+
		"[eventlistener:l]\ncommand=memmon -p a=1MB\n[ctlplugin:quick]\n")
}
