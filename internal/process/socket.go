package process

// Socket is a listening socket that the daemon opens for programs.
type Socket struct {
	// Name is passed to the program in LISTEN_FDNAMES. It is empty for a FastCGI socket.
	Name    string `json:"Name,omitempty"`
	URL     string `json:"URL"`     // URL is unix:///path or tcp://host:port.
	Network string `json:"Network"` // Network is "unix", "tcp4", or "tcp" for an IPv6 address.
	Address string `json:"Address"` // Address is a path or host:port.
	Mode    int    `json:"Mode"`    // Mode holds the permission bits of a Unix socket.
	UID     int    `json:"UID"`     // UID is the owner of a Unix socket, or -1 to leave it unchanged.
	GID     int    `json:"GID"`     // GID is the group of a Unix socket, or -1 to leave it unchanged.
	Backlog int    `json:"Backlog"` // Backlog is the listen backlog, or 0 for the system default.
}
