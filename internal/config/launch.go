package config

// Launch holds the options of [supervisord] that the daemon applies only once, when its process starts. Neither
// a reload nor an in-place upgrade applies them again.
type Launch struct {
	Directory string `json:"directory"`
	MinFDs    int    `json:"minfds"`
	MinProcs  int    `json:"minprocs"`
	NoDaemon  bool   `json:"nodaemon"`
	Umask     int    `json:"umask"`
	User      string `json:"user"`
}

// Launch returns the options that take effect only when the daemon's process starts.
func (c *Config) Launch() Launch {
	o := &c.Supervisord
	return Launch{
		Directory: o.Directory,
		MinFDs:    o.MinFDs,
		MinProcs:  o.MinProcs,
		NoDaemon:  o.NoDaemon,
		Umask:     o.Umask,
		User:      o.User,
	}
}

// Compare returns, for each option name, whether the value differs between l and other.
func (l Launch) Compare(other Launch) (differs map[string]bool) {
	return map[string]bool{
		"directory": l.Directory != other.Directory,
		"minfds":    l.MinFDs != other.MinFDs,
		"minprocs":  l.MinProcs != other.MinProcs,
		"nodaemon":  l.NoDaemon != other.NoDaemon,
		"umask":     l.Umask != other.Umask,
		"user":      l.User != other.User,
	}
}
