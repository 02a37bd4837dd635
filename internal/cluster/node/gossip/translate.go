package gossip

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// compactParam is the query parameter by which a follower says that it reads the log untranslated. Releases up to 0.4
// do not send it.
const compactParam = "compact"

// A Translator rewrites the data of a Log for one stream to a peer with an older release. It receives a snapshot
// first, and then all that the stream carries, in order.
type Translator interface {
	TranslateSnapshot(data json.RawMessage) (json.RawMessage, error)
	TranslateEntry(data json.RawMessage) (json.RawMessage, error)
}

// translateLine returns an encoded line with its data translated.
func translateLine(t Translator, encoded []byte) ([]byte, error) {
	l, err := decodeLine(bytes.TrimSuffix(encoded, []byte("\n")))
	if err != nil {
		return nil, err
	}
	translate := t.TranslateEntry
	if l.Snapshot {
		translate = t.TranslateSnapshot
	}
	l.Data, err = translate(l.Data)
	if err != nil {
		return nil, fmt.Errorf("translate entry %d for an older release: %w", l.Seq, err)
	}
	return l.encode()
}
