package node

import (
	"encoding/json"
	"errors"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
)

// legacyTranslator rewrites this node's log for one peer with a release up to 0.4. Such a peer understands neither a
// packedReport nor a cluster.ModesChange.
type legacyTranslator struct {
	modes cluster.Modes // modes is the value that the peer has received last.
}

func newLegacyTranslator() gossip.Translator { return new(legacyTranslator) }

// TranslateSnapshot unpacks a report.
func (t *legacyTranslator) TranslateSnapshot(data json.RawMessage) (json.RawMessage, error) {
	report, err := decodeReport(data)
	if err != nil {
		return nil, err
	}
	t.modes = report.Modes
	return json.Marshal(report)
}

// TranslateEntry replaces a change of the Modes with the whole Modes, and returns other deltas unchanged.
func (t *legacyTranslator) TranslateEntry(data json.RawMessage) (json.RawMessage, error) {
	var delta cluster.Delta
	if err := json.Unmarshal(data, &delta); err != nil {
		return nil, err
	}
	if delta.ModesChange == nil && delta.Modes == nil {
		return data, nil
	}
	modes, ok := delta.ModesAfter(t.modes)
	if !ok {
		return nil, errors.New("a state update does not fit the previous state")
	}
	t.modes = modes
	modes.Tickets = nil // The peer would ignore them, and would get the whole list with each change.
	return json.Marshal(cluster.Delta{Modes: &modes})
}
