package enroll

import (
	"context"
	"errors"
	"time"
)

// AppCheckTimeout limits the checks of a newcomer's apps.
const AppCheckTimeout = time.Minute

// ErrNeedsVersions is the result of an AppCheck that must see StoredApps.Versions. The newcomer then sends them.
var ErrNeedsVersions = errors.New("the request lacks the versions of the apps")

// StoredApps describes the apps that a newcomer has deployed.
type StoredApps struct {
	// Cluster is the ID under which the apps were rolled out.
	Cluster string       `json:"cluster,omitempty"`
	Names   []string     `json:"names,omitempty"`
	Ports   []FixedPorts `json:"ports,omitempty"`
	// Versions has an element for each name. It is too large for the request itself; see joinRequest.HasVersions.
	Versions []AppVersion `json:"-"`

	release07Apps
}

// FixedPorts is the range of ports that the configuration of an app gives to one of its programs.
type FixedPorts struct {
	Program string `json:"program"`
	First   int    `json:"first"`
	Count   int    `json:"count"`
}

// AppVersion describes the version that a newcomer uses of an app.
type AppVersion struct {
	Name    string   `json:"name"`
	Domains []string `json:"domains,omitempty"`
	// Manifest has the app's file and the sources of its templates by name. It is nil if the newcomer lacks them.
	Manifest map[string][]byte `json:"manifest,omitempty"`
}

// appVersions is the form in which a newcomer sends StoredApps.Versions.
type appVersions struct {
	Versions []AppVersion `json:"versions"`
}

// An AppCheck returns an error if the cluster cannot adopt the apps of a newcomer, and otherwise warnings for its user.
type AppCheck func(context.Context, Newcomer) (warnings []string, err error)

// SetAppCheck sets the function that refuses a newcomer whose apps the cluster cannot adopt.
func (m *Manager) SetAppCheck(check AppCheck) { m.appCheck.Store(&check) }

func (m *Manager) checkApps(ctx context.Context, host Newcomer) (warnings []string, err error) {
	check := m.appCheck.Load()
	if check == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, AppCheckTimeout)
	defer cancel()
	return (*check)(ctx, host)
}
