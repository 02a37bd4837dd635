package process

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestEnvVarIsMaskedInTextButNotInJSON(t *testing.T) {
	variable := EnvVar{Name: "PASSWORD", Value: "hunter2"}
	if got := fmt.Sprintf("%+v", Spec{Environment: []EnvVar{variable}}); strings.Contains(got, "hunter2") {
		t.Errorf("got %s, want no password", got)
	}
	const stored = `{"Name":"PASSWORD","Value":"hunter2"}` // The first release saved this format.
	if got, err := json.Marshal(variable); err != nil || string(got) != stored {
		t.Errorf("got %s, %v, want %s", got, err, stored)
	}
	var got EnvVar
	if err := json.Unmarshal([]byte(stored), &got); err != nil || got != variable {
		t.Errorf("got %q, %v, want %q", got.Value.Reveal(), err, variable.Value.Reveal())
	}
}

func TestCheckStringMasksCredentials(t *testing.T) {
	tests := []struct{ check, want string }{
		{check: "http://mon:hunter2@host/health?key=hunter2", want: "http://***@host/health?***"},
		{check: "curl -u mon:hunter2 http://host/ping/hunter2", want: "curl -u *** http://host/***"},
		{check: "tcp://host:80", want: "tcp://host:80"},
	}
	for _, test := range tests {
		t.Run(test.check, func(t *testing.T) {
			check, err := ParseCheck(test.check)
			if got := check.String(); err != nil || got != test.want {
				t.Errorf("got %q, %v, want %q", got, err, test.want)
			}
		})
	}
}
