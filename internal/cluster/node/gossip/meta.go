package gossip

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"

	"github.com/hashicorp/memberlist"
)

// maxMetaText is the maximum length in bytes of each string in a Meta. It keeps the Meta within 512 bytes,
// above which memberlist panics.
const maxMetaText = 64

// Meta is the metadata that a node advertises about itself through gossip.
type Meta struct {
	// Version is the version of the node's program.
	Version string `json:"v"`
	// HTTPPort is the port on which the node serves both HTTP and gossip.
	HTTPPort int `json:"p"`
	// Epoch identifies the current run of the node's daemon.
	Epoch string `json:"e"`
	// Seq is the number of the last entry in the node's log at the time this Meta was sent.
	Seq uint64 `json:"s,omitempty"`
	// Addr is the node's current "ip:port" if it differs from the address that memberlist knows.
	Addr string `json:"a,omitempty"`

	// Commit is the Git commit that the program was built from.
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
	b, err := json.Marshal(m.forRelease07())
	if err != nil {
		return nil, err
	}
	// The limit can be exceeded despite maxMetaText, because JSON escapes a control character as six bytes.
	if len(b) > memberlist.MetaMaxSize {
		return nil, fmt.Errorf("node meta data of %d bytes is longer than %d", len(b), memberlist.MetaMaxSize)
	}
	return b, nil
}

// decodeMeta decodes the metadata of a peer. Other versions may send more or fewer fields. Invalid metadata
// yields the zero Meta, and an invalid address is cleared.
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
