package supervisor

// AnnounceAddresses tells the neighbours again that this host has the addresses of its programs.
func (s *Supervisor) AnnounceAddresses() { s.addresses.AnnounceAll() }
