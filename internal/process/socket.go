package process

// Socket is a listening socket that the daemon opens for programs.
type Socket struct {
	Name    string `json:"Name,omitempty"` // for its program, in LISTEN_FDNAMES; "" for FastCGI
	URL     string `json:"URL"`            // unix:///path or tcp://host:port
	Network string `json:"Network"`        // "unix", "tcp4", or "tcp" for an IPv6 address
	Address string `json:"Address"`        // path or host:port
	Mode    int    `json:"Mode"`           // permission bits of a Unix socket
	UID     int    `json:"UID"`            // owner of a Unix socket, -1 leaves it
	GID     int    `json:"GID"`            // group of a Unix socket, -1 leaves it
	Backlog int    `json:"Backlog"`        // 0 for the system's default
}
