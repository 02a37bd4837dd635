package config

import (
	"errors"
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/config/ini"
)

func TestHintFollowsKindAndNotText(t *testing.T) {
	for _, tt := range []struct {
		name string
		err  error
		want string
	}{
		{"new wording", ini.Errorf(ini.KindBadBool, "yes or no?"), "expected true or false"},
		{"wrapped", fmt.Errorf("in a list: %w", ini.Errorf(ini.KindBadBool, "yes or no?")), "expected true or false"},
		{"quoted value", errors.New("the command 'echo not a valid signal' is too long"), ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := problemOf(tt.err).hint(); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
