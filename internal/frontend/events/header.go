package events

import "fmt"

// Header is the kind of a message.
type Header uint8

// These are the message headers that Supvisors defines.
const (
	Supvisors Header = iota
	Instance
	Application
	Process
	Event // a process event
	HostStatistics
	ProcessStatistics

	headers = iota // the number of headers
)

var headerNames = [headers]string{"supvisors", "instance", "application", "process", "event", "hstats", "pstats"}

// String returns the name of the header on the wire.
func (h Header) String() string {
	if h < headers {
		return headerNames[h]
	}
	return fmt.Sprintf("Header(%d)", uint8(h))
}

// ParseHeader returns the header with the given name.
func ParseHeader(name string) (Header, error) {
	for h, known := range headerNames {
		if name == known {
			return Header(h), nil
		}
	}
	return 0, fmt.Errorf("unknown event header %q", name)
}

// headerSet is a bit set of headers.
type headerSet uint32

const all headerSet = 1<<headers - 1

func (s headerSet) has(h Header) bool { return s&(1<<h) != 0 }
