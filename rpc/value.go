package rpc

// A Map is an XML-RPC struct. It keeps its members in the order of the document.
type Map []Member

// Member is one named value of a Map.
type Member struct {
	Name  string
	Value any
}

// Get returns the value of the named member, and reports whether it exists. If several members have the name,
// the last one wins, as in Python.
func (m Map) Get(name string) (any, bool) {
	for i := len(m) - 1; i >= 0; i-- {
		if m[i].Name == name {
			return m[i].Value, true
		}
	}
	return nil, false
}
