package e2e

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// releasedSchemas are the names of the schemas in the OpenAPI document, which generated clients use as type names.
// They are the names of Go types, so this list keeps a rename from changing them.
const releasedSchemas = `ConfigInfo DaemonState Endpoint File Files Finding FleetStatus ImageInfo Line NodePlan NodeSet
	OutputLine Owner Part Past PlanStep Preview Problem ProcessInfo ProcessLocation ProcessResult ProcessStatus Program
	Record Release ReleaseDifference ReleaseStatus Report Rollout RolloutOutput Section SetPlan Step TokenInfo Voting Why
	call failure`

func TestOpenAPISchemaNamesAreStable(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", clustered+idle)
	h.Write("rules.xml", "<root/>\n")
	d := h.Start()
	defer d.Stop()

	var document struct {
		Components struct {
			Schemas map[string]json.RawMessage `json:"schemas"`
		} `json:"components"`
	}
	if err := json.Unmarshal([]byte(send(t, nil, "GET", h.URL()+"/openapi.json").text), &document); err != nil {
		t.Fatal(err)
	}
	for name := range strings.FieldsSeq(releasedSchemas) {
		if document.Components.Schemas[name] == nil {
			t.Errorf("the document has no schema %s", name)
		}
	}
}
