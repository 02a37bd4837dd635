package event

// GroupOf returns the name of the group that an event on a Bus refers to, or "" if the event has no group.
func GroupOf(ev Event) string {
	switch ev := ev.(type) {
	case StateChanged:
		return ev.Info.Group
	case ProcessLog:
		return ev.Group
	case ProcessCommunication:
		return ev.Group
	case GroupAdded:
		return ev.Group
	case GroupRemoved:
		return ev.Group
	case ProcessAdded:
		return ev.Info.Group
	case ProcessRemoved:
		return ev.Info.Group
	case ProcessEnabled:
		return ev.Info.Group
	case ProcessDisabled:
		return ev.Info.Group
	}
	return ""
}
