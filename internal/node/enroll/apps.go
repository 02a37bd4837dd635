package enroll

// StoredApps describes the apps that a newcomer has deployed.
type StoredApps struct {
	// Cluster is the ID under which the apps were rolled out.
	Cluster string       `json:"cluster,omitempty"`
	Names   []string     `json:"names,omitempty"`
	Ports   []FixedPorts `json:"ports,omitempty"`
}

// FixedPorts is the range of ports that the configuration of an app gives to one of its programs.
type FixedPorts struct {
	Program string `json:"program"`
	First   int    `json:"first"`
	Count   int    `json:"count"`
}

// SetAppCheck sets the function that refuses a newcomer whose apps the cluster cannot adopt.
func (k *Manager) SetAppCheck(check func(StoredApps) error) { k.appCheck.Store(&check) }

func (k *Manager) checkApps(apps StoredApps) error {
	if check := k.appCheck.Load(); check != nil {
		return (*check)(apps)
	}
	return nil
}
