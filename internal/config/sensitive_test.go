package config

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

func TestSecretOptions(t *testing.T) {
	secretTypes := []reflect.Type{
		reflect.TypeFor[secret.String](), reflect.TypeFor[secret.URL](), reflect.TypeFor[[]process.EnvVar](),
	}
	for kind, options := range optionsByKind() {
		for key, o := range options() {
			isPath := strings.HasSuffix(key, "_file") // The secret is the content of the file.
			if o.field != nil && slices.Contains(secretTypes, o.get().Type()) && !isPath && !IsSecretOption(key) {
				t.Errorf("[%s] %s holds a secret: add it to secretOptions", kind, key)
			}
		}
	}
}

func TestErrorsWithholdSecrets(t *testing.T) {
	t.Setenv("PASSWORD", "hunter2")
	const program = daemon + "[program:p]\ncommand=/bin/cat\n"
	tests := []struct {
		name, text string
		// want is text that the redacted error must still contain.
		want string
	}{
		{name: "percent sign", text: program + "environment=A=hunter2%zz\n", want: "a percent sign is written %%"},
		{name: "cure with a name", text: program + "environment=A=%(hunter2)\n", want: "[program:p] environment: "},
		{name: "no pairs", text: program + "environment=hunter2\n", want: `expected KEY="value"`},
		{name: "password", text: daemon + "[user:u]\npassword=hunter2%\n", want: "[user:u] password: "},
		{name: "address", text: program + "alive_check=tcp://u:hunter2@host\n", want: "[program:p] alive_check: "},
		{name: "command", text: program + "pre_start=login hunter2%\n", want: "[program:p] pre_start: "},
		{name: "variable", text: program + "priority=%(ENV_PASSWORD)s\n", want: "expected a whole number"},
		{name: "indented option", text: program + "autostart=true\n password=hunter2\n", want: "autostart: "},
		{name: "syntax", text: program + "hunter2\n", want: "expected key=value"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := Load("/s.conf", Flags{}, func(string) ([]byte, error) { return []byte(test.text), nil })
			bad, ok := errors.AsType[*Error](err)
			if !ok {
				t.Fatalf("got %v, want an *Error", err)
			}
			for _, got := range []string{bad.Error(), bad.Explained()} {
				if strings.Contains(got+bad.Text(), "hunter2") || !strings.Contains(got, test.want) {
					t.Errorf("got %q, want %q and no secret", got, test.want)
				}
			}
			if got := bad.Reveal().Error(); !strings.Contains(got, "hunter2") {
				t.Errorf("revealed: got %q, want the value", got)
			}
		})
	}
}
