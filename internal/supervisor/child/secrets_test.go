package child

import (
	"context"
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

func TestOperatorSecretsStayWithAppUser(t *testing.T) {
	for _, tt := range []struct {
		uid                    int
		isFromAdmin, isRefused bool
	}{{uid: 33}, {uid: 0, isFromAdmin: true}, {uid: 0, isRefused: true}} {
		cfg := Shared{AppSecrets: func(string) []AppSecret { return []AppSecret{{IsFromAdmin: tt.isFromAdmin}} }}
		secrets, err := cfg.appSecrets(t.Context(), &process.Spec{UID: tt.uid, App: process.App{Name: "shop", UID: 33}}, false)
		if (err != nil) != tt.isRefused || (secrets == nil) != tt.isRefused {
			t.Errorf("%+v: got %v, %v", tt, secrets, err)
		}
	}
}

func TestGroupOfSetGetsSecretsOfAdmins(t *testing.T) {
	stored := map[string][]AppSecret{
		"pipe":   {{Name: "KEY", IsFromAdmin: true}},
		"own":    {{Name: "KEY", IsFromAdmin: true}},
		"future": {{Name: "KEY", IsFromAdmin: true}},
		"former": {{Name: "LD_PRELOAD"}},
	}
	shared := Shared{
		AppSecrets: func(name string) []AppSecret { return stored[name] },
		IsInSet:    func(group string) bool { return group == "pipe" || group == "former" },
	}
	for _, tt := range []struct {
		group                           string
		isInSet, getsSecrets, isRefused bool
	}{
		{group: "pipe", getsSecrets: true},
		{group: "own"},
		{group: "future", isInSet: true, getsSecrets: true},
		{group: "former", isRefused: true},
	} {
		secrets, err := shared.appSecrets(t.Context(), &process.Spec{Group: tt.group}, tt.isInSet)
		if (err != nil) != tt.isRefused || (secrets != nil) != tt.getsSecrets {
			t.Errorf("%+v: got %v, %v", tt, secrets, err)
		}
	}
}

func TestOnlyCommandWithSecretsAwaitsThem(t *testing.T) {
	var stored []AppSecret
	shared := Shared{
		AppSecrets: func(string) []AppSecret { return stored },
		AwaitSecrets: func(ctx context.Context) error {
			stored = []AppSecret{{Name: "KEY", IsFromAdmin: true}}
			return ctx.Err()
		},
	}
	spec := &process.Spec{Group: "pipe"}
	if secrets, err := shared.appSecrets(t.Context(), spec, true); err != nil || len(secrets) != 1 {
		t.Errorf("got %v, %v; want the secret that has arrived during the wait", secrets, err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := shared.appSecrets(ended, spec, true); !errors.Is(err, context.Canceled) {
		t.Errorf("after an interrupted wait: got %v, want %v", err, context.Canceled)
	}
	if _, err := shared.appSecrets(ended, spec, false); err != nil {
		t.Errorf("a group of the node's own files has waited: %v", err)
	}
}

func TestPrivilegedShimGetsVariablesFromPipe(t *testing.T) {
	cmd := Command{Args: []string{"web"}, Env: []string{"SUPERVISOR_ENABLED=1", "KEY=" + strings.Repeat("k", 100<<10)}}
	job := shim{Become: &syscall.Credential{Uid: 33}, Umask: 0o22}
	for image := range job.execAttempts(cmd, make([]uintptr, 4)) {
		if !slices.Equal(image.Env, cmd.Env[:1]) {
			t.Fatalf("the shim has the environment %.40q", image.Env)
		}
		fd, err := syscall.Dup(int(image.Files[4]))
		if err != nil {
			t.Fatal(err)
		}
		received, err := readShim(image.Args[2:])
		if err != nil {
			t.Fatal(err)
		}
		received.Env.FD = fd
		if env, err := received.Env.receive(); err != nil || !slices.Equal(env, cmd.Env) {
			t.Errorf("the program gets %.40q, %v", env, err)
		}
		break
	}
}

func TestTailMasksTruncatedSecret(t *testing.T) {
	value := strings.Repeat("tiger", tailLineBytes)
	output := tail{Secrets: []secret.String{secret.String(value)}}
	output.consume(Stdout, []byte("KEY="+value+"\n"))
	if got := output.lines(); !slices.Equal(got, []string{"KEY=***…"}) {
		t.Errorf("the tail is %.40q", got)
	}
}

func TestOutputMasker(t *testing.T) {
	var got []byte
	m := newOutputMasker([]secret.String{"tiger"}, func(data []byte) { got = append(got, data...) })
	long := strings.Repeat("x", maxMaskedLine)
	for _, chunk := range []string{"a\nti", "ger\n", long + "tig", "er tiger"} {
		m.write([]byte(chunk))
	}
	m.flush()
	if text := strings.Replace(string(got), long, "LONG", 1); text != "a\n***\nLONG*** ***" {
		t.Errorf("the output is %.80q", text)
	}
}
