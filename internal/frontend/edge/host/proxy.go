package host

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// Proxy is the upstream proxy to which redsocks redirects the host's connections.
type Proxy struct {
	Type     string   `json:"type"`
	IP       string   `json:"ip"`
	Port     int      `json:"port"`
	Login    string   `json:"login"`
	Password string   `json:"password"`
	NoProxy  []string `json:"no_proxy"` // destinations that bypass the proxy
}

// WriteProxy writes the redsocks configuration for p, which must be validated, and a no_proxy file next to it.
// A nil p removes both files.
func WriteProxy(s System, file string, p *Proxy) error {
	var conf, direct []byte
	if p != nil {
		conf, direct = p.redsocks(), []byte(strings.Join(append(slices.Clone(p.NoProxy), ""), "\n"))
	}
	if err := s.Replace(filepath.Join(filepath.Dir(file), "no_proxy"), direct); err != nil {
		return fmt.Errorf("no_proxy: %w", err)
	}
	if err := s.Replace(file, conf); err != nil {
		return fmt.Errorf("proxy_file: %w", err)
	}
	return nil
}

// redsocks returns the configuration of redsocks.
func (p Proxy) redsocks() []byte {
	var b strings.Builder
	b.WriteString("base {\n\tlog_debug = off;\n\tlog_info = on;\n\tlog = stderr;\n\tdaemon = off;\n\tredirector = iptables;\n}\n\n")
	fmt.Fprintf(&b,
		"redsocks {\n\tlocal_ip = 127.0.0.1;\n\tlocal_port = 12345;\n\ttype = %s;\n\tip = %s;\n\tport = %d;\n", p.Type,
		p.IP, p.Port)
	if p.Login != "" {
		fmt.Fprintf(&b, "\tlogin = \"%s\";\n", p.Login)
	}
	if p.Password != "" {
		fmt.Fprintf(&b, "\tpassword = \"%s\";\n", p.Password)
	}
	b.WriteString("}\n")
	return []byte(b.String())
}
