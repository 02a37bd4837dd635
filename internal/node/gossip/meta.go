package gossip

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"

	"github.com/hashicorp/memberlist"
)

// maxMetaText bounds the texts of a Meta in bytes, so that it fits in memberlist's 512 bytes (more is a panic there).
const maxMetaText = 64

// Meta is what a node advertises about itself in the membership.
type Meta struct {
	Version  string `json:"v"`           // of the program
	HTTPPort int    `json:"p"`           // the one port
	Epoch    string `json:"e"`           // identifies this run of the node
	Seq      uint64 `json:"s,omitempty"` // number of the last entry of its log when this was sent
	Orders   int    `json:"o,omitempty"` // how it takes orders: 2 is lists, 1 single ones as JSON, 0 the XML-RPC of the first releases
	Addr     string `json:"a,omitempty"` // "ip:port" where it is reached, if that is not where memberlist has it

	// Commit is what the program was built from. It is empty only from earlier releases.
	Commit string `json:"c,omitempty"`
}

func (m Meta) check() error {
	if len(m.Version) > maxMetaText || len(m.Epoch) > maxMetaText {
		return fmt.Errorf("version %q or epoch %q is longer than %d bytes", m.Version, m.Epoch, maxMetaText)
	}
	if m.Epoch == "" {
		return errors.New("the epoch is empty")
	}
	return nil
}

func (m Meta) encode() ([]byte, error) {
	b, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	if len(b) > memberlist.MetaMaxSize { // control characters are written as six bytes each
		return nil, fmt.Errorf("node meta data of %d bytes is longer than %d", len(b), memberlist.MetaMaxSize)
	}
	return b, nil
}

// decodeMeta reads what a peer advertises. A peer of another version may send more or less; what cannot be read is left zero.
func decodeMeta(b []byte) Meta {
	var m Meta
	if json.Unmarshal(b, &m) != nil || max(len(m.Version), len(m.Epoch), len(m.Commit)) > maxMetaText {
		return Meta{}
	}
	if _, err := netip.ParseAddrPort(m.Addr); err != nil {
		m.Addr = ""
	}
	return m
}
