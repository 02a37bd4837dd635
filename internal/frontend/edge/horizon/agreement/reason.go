package agreement

// These are Open Horizon's reason codes for terminating an agreement.
const (
	PolicyChanged     = 101 // The rules were reloaded.
	ServiceTerminated = 103
	StartTimeout      = 104
	UserRequested     = 105 // The stop was requested on this node.
	Requested         = 106 // The cluster requested the stop.
	DependencyFailed  = 108 // The start of the application was aborted.
	Unconfigured      = 116 // The node is leaving the cluster.
	Suspended         = 119
	InputChanged      = 120
	PatternChanged    = 121
	ForcedUpgrade     = 207 // The configuration was updated.
	NodeLost          = 208
)

var reasonTexts = map[int]string{
	PolicyChanged:     "node policy changed",
	ServiceTerminated: "service terminated",
	StartTimeout:      "service start timeout",
	UserRequested:     "user requested",
	Requested:         "agbot requested",
	DependencyFailed:  "dependent service failed",
	Unconfigured:      "node was unconfigured",
	Suspended:         "service suspended",
	InputChanged:      "user input changed",
	PatternChanged:    "pattern changed",
	ForcedUpgrade:     "forced upgrade",
	NodeLost:          "node heartbeat",
}

// describe returns the description of a reason code, followed by text unless text is empty.
func describe(reason int, text string) string {
	if known := reasonTexts[reason]; text == "" {
		return known
	} else if known != "" {
		return known + ": " + text
	}
	return text
}
