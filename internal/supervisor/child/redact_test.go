package child

import (
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestErrorsHideMistypedSecrets(t *testing.T) {
	path := t.TempDir() + "/missing\nenvironment=A=\"hunter2/x\",\nB=hunter2"
	readFiles := func(spec *process.Spec) string {
		_, _, err := readEnvFiles(t.Context(), spec, func(string) {}, func(string) {})
		return err.Error()
	}
	var withFile, withSecret process.Spec
	withFile.EnvFiles = []process.EnvFile{{Path: path}}
	withSecret.Secrets = []process.Secret{{Name: "KEY", Path: path}}
	_, notFound := lookup("mon:hunter2@127.0.0.1:1/health", nil)
	logErr := &fs.PathError{Op: "open", Path: path, Err: syscall.ENOENT}

	tests := []struct{ name, got, want string }{
		{name: "directory", got: chdirError(path, syscall.ENOENT).Error(), want: "remove the indentation"},
		{name: "env_files", got: readFiles(&withFile), want: "remove the indentation"},
		{name: "secret_env", got: readFiles(&withSecret), want: "remove the indentation"},
		{name: "log", got: spawnErrText("p", logErr), want: `missing\nenvironment=***`},
		{
			name: "address without a scheme",
			got:  notFound.Error(),
			want: "'***@127.0.0.1:1/health'; if it is an address",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if strings.Contains(test.got, "hunter2") || !strings.Contains(test.got, test.want) {
				t.Errorf("got %q, want %q and no secret", test.got, test.want)
			}
		})
	}
}
