package api_test

import (
	"os"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/apitest"
)

// The logs of a replica stay behind when it moves, so its secrets must still be masked on that node.
func TestSecretsOfProgramWithoutLocalReplica(t *testing.T) {
	d := apitest.NewDaemon(t, "[program:web]\ncommand=cat\nreplicas=0\nsecret_env=TOKEN:DIR/token\n", nil)
	if err := os.WriteFile(d.Sup.Path("token"), []byte("the-token"), 0o600); err != nil {
		t.Fatal(err)
	}
	secrets, err := api.Secrets(t.Context(), d.Deps)
	if err != nil || !slices.Contains(secrets, "the-token") {
		t.Errorf("the token is not among the %d secrets: %v", len(secrets), err)
	}
}
