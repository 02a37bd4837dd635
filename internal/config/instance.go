package config

import (
	"fmt"
	"net"
	"regexp"
	"strconv"
	"sync"
)

// Instance is a cluster node from supvisors_list, written <nick>host:http_port:event_port. Only the host is
// required.
type Instance struct {
	// Nick is the unique nickname of the node. It defaults to Host, or to host:port if a port was given.
	Nick string
	// Host is a host name or an IP address.
	Host string
	// Port is the HTTP port of the node.
	Port int
	// EventPort is the port on which the node publishes events.
	EventPort int
}

// Identifier returns host:port, the name by which nodes refer to each other.
func (i Instance) Identifier() string { return i.Host + ":" + strconv.Itoa(i.Port) }

// String returns "<nick>host:port", or only "host:port" if the nickname is the same.
func (i Instance) String() string {
	if i.Nick == i.Identifier() {
		return i.Nick
	}
	return "<" + i.Nick + ">" + i.Identifier()
}

// defaultIdentifier is Supervisor's default for the identifier option. It is not unique, so it is never used as
// a nickname.
const defaultIdentifier = "supervisor"

var instanceText = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:<([\pL\pN_\-:.]+)>)?([\pL\pN_\-.]+)(?::(\d{1,5}))?(?::(\d{1,5}))?$`)
})

// ParseInstance parses an element of supvisors_list. port and eventPort are the defaults for ports that the
// element omits. An eventPort of 0 means the HTTP port plus 1.
func ParseInstance(item string, port, eventPort int) (Instance, error) {
	bad := fmt.Errorf(`could not define a Supvisors identification from "%s"`, item)
	m := instanceText().FindStringSubmatch(item)
	if m == nil {
		return Instance{}, bad
	}
	i := Instance{Nick: m[1], Host: m[2], Port: port, EventPort: eventPort}
	for n, target := range map[int]*int{3: &i.Port, 4: &i.EventPort} {
		if m[n] == "" {
			continue
		}
		number, err := strconv.Atoi(m[n])
		if err != nil || number < 1 || number > 65535 {
			return Instance{}, bad
		}
		*target = number
	}
	if i.EventPort == 0 {
		i.EventPort = i.Port + 1
	}
	if i.Nick == "" || i.Nick == defaultIdentifier {
		i.Nick = i.Host
		if m[3] != "" {
			i.Nick = i.Identifier()
		}
	}
	return i, nil
}

// checkPeer returns an error unless s, an element of the join option, has the form host or host:port.
func checkPeer(s string) error {
	host, port, err := net.SplitHostPort(s)
	if err != nil {
		host = s
		port = "1"
	}
	n, err := strconv.Atoi(port)
	if host == "" || err != nil || n < 1 || n > 65535 {
		return fmt.Errorf(`invalid value for join: "%s". host or host:port expected`, s)
	}
	return nil
}
