package dependency

import (
	"fmt"
	"strings"
	"testing"
)

func TestWaves(t *testing.T) {
	dependents := map[string][]string{"db": {"api", "web"}, "api": {"web"}, "hen": {"egg"}, "egg": {"hen"}}
	for list, want := range map[string]string{
		"":               "[]",
		"db api log web": "[[log web] [api] [db]]",
		"db api":         "[[api] [db]]",
		"hen egg":        "[[egg] [hen]]",
	} {
		if got := fmt.Sprint(Waves(strings.Fields(list), dependents)); got != want {
			t.Errorf("Waves(%s) = %s, want %s", list, got, want)
		}
	}
}
