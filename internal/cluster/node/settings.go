package node

import (
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/identity"
	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// lastWriteTimeout is how long the node waits for a write of the settings or of the desired state.
const lastWriteTimeout = 5 * time.Second

// SetAppSummary reports the apps of this node; see [cluster.LocalAppSummary]. A standalone daemon meets no other
// cluster.
func (n *Node) SetAppSummary(summary identity.AppSummary) {
	if !n.cfg.Core.IsStandalone {
		n.inbox.put(cluster.LocalAppSummary{AppSummary: summary})
	}
}

// saveSettings writes the settings on another goroutine, so that a slow disk does not delay the driver. The core asks
// for one write at a time.
func (n *Node) saveSettings(file settings.File) {
	if n.cfg.SaveSettings == nil {
		n.inbox.put(cluster.SettingsSaved{Error: "it has no state folder"})
		return
	}
	written := make(chan struct{})
	n.settingsWritten = written
	go func() {
		defer close(written)
		var outcome cluster.SettingsSaved
		if err := n.cfg.SaveSettings(file); err != nil {
			outcome.Error = err.Error()
		}
		n.inbox.put(outcome)
	}()
}

// awaitSettings waits for a write in progress, which could otherwise replace a later file after a reload.
func (n *Node) awaitSettings() {
	if n.settingsWritten == nil {
		return
	}
	select {
	case <-n.settingsWritten:
	case <-time.After(lastWriteTimeout):
		n.cfg.Logger.Error("the last change of replica settings may be lost, because the disk does not respond")
	}
}
