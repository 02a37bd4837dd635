package device

import (
	"context"
	"encoding/json"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

type hostBody struct {
	Network networkBody `json:"network"`
}

type networkBody struct {
	Proxy    *proxyBody `json:"proxy,omitempty"`
	Hostname string     `json:"hostname"`
}

type proxyBody struct {
	Type     string   `json:"type"`
	IP       string   `json:"ip"`
	Port     string   `json:"port"` // The balena supervisor sends the port as a string.
	Login    string   `json:"login,omitempty"`
	Password string   `json:"password,omitempty"`
	NoProxy  []string `json:"noProxy,omitempty"`
}

func hostConfig(c *call) error {
	current, err := c.h.cfg.Device.HostConfig(c.r.Context(), c.scope.canSeeSecrets(""))
	if err != nil {
		return err
	}
	body := hostBody{Network: networkBody{Hostname: current.Hostname}}
	if p := current.Proxy; p != nil {
		body.Network.Proxy = &proxyBody{
			Type:     p.Type,
			IP:       p.IP,
			Port:     strconv.Itoa(p.Port),
			Login:    p.Login,
			Password: p.Password,
			NoProxy:  p.NoProxy,
		}
	}
	return c.writeJSON(http.StatusOK, body)
}

func setHostConfig(c *call) error {
	f, err := c.readFields()
	if err != nil {
		return err
	}
	change, err := c.parseHostChange(f)
	if err != nil {
		return err
	}
	if err := c.h.cfg.Device.SetHostConfig(c.r.Context(), change, f.flag("force")); err != nil {
		return err
	}
	return c.writeText("OK")
}

// parseHostChange parses and validates the body of PATCH /v1/device/host-config.
func (c *call) parseHostChange(f fields) (change HostConfigChange, err error) {
	network, ok := f["network"].(map[string]any)
	if !ok {
		return change, &BadRequest{Text: "network must be an object"}
	}
	if value, given := network["hostname"]; given {
		name, ok := value.(string)
		if !isDefault(value) && (!ok || !IsHostName(name)) {
			return change, &BadRequest{Text: "hostname must be a host name: letters, digits, hyphens and dots"}
		}
		change.Hostname = &name
	}
	value, given := network["proxy"]
	if !given {
		return change, nil
	}
	if isDefault(value) {
		change.Proxy = &Proxy{}
		return change, nil
	}
	object, ok := value.(map[string]any)
	if !ok {
		return change, &BadRequest{Text: "proxy must be an object"}
	}
	change.Proxy, err = c.mergeProxy(c.r.Context(), object)
	return change, err
}

// isDefault reports whether a JSON value (null, "", false or {}) requests a reset to the default.
func isDefault(value any) bool {
	object, isObject := value.(map[string]any)
	return value == nil || value == "" || value == false || isObject && len(object) == 0
}

// mergeProxy returns the current proxy settings, overridden by the given fields.
func (c *call) mergeProxy(ctx context.Context, given fields) (*Proxy, error) {
	current, err := c.h.cfg.Device.HostConfig(ctx, true)
	if err != nil {
		return nil, err
	}
	p := &Proxy{}
	if current.Proxy != nil {
		*p = *current.Proxy
		visible, err := c.h.cfg.Device.HostConfig(ctx, c.scope.canSeeSecrets(""))
		if err != nil {
			return nil, err
		}
		// A client may send back the masked password that it received. That must not replace the real password.
		if visible.Proxy != nil && given["password"] == visible.Proxy.Password {
			delete(given, "password")
		}
	}
	for name, field := range map[string]*string{
		"type":     &p.Type,
		"ip":       &p.IP,
		"login":    &p.Login,
		"password": &p.Password,
	} {
		value, present := given[name]
		text, ok := value.(string)
		if present && value != nil && !ok {
			return nil, &BadRequest{Text: name + " of the proxy must be a string"}
		}
		if present {
			*field = text
		}
	}
	if port, present := given["port"]; present {
		p.Port = parsePort(port)
	}
	if list, present := given["noProxy"]; present {
		p.NoProxy, err = parseNoProxy(list)
		if err != nil {
			return nil, err
		}
	}
	if _, present := given["password"]; !present && c.scope.App != "" && p.Password != "" &&
		(p.IP != current.Proxy.IP || p.Port != current.Proxy.Port) {
		return nil, &BadRequest{Text: "password of the proxy must be given again for another ip or port: " +
			"only the global key can reuse the stored password"}
	}
	return p, p.Check()
}

// proxyTypes lists the proxy types that redsocks supports.
var proxyTypes = []string{"socks4", "socks5", "http-connect", "http-relay"}

// Check returns an error if the proxy settings are incomplete or invalid, or contain characters that could
// inject text into a configuration file.
func (p *Proxy) Check() error {
	for _, text := range [][2]string{{"ip", p.IP}, {"login", p.Login}, {"password", p.Password}} {
		if strings.ContainsFunc(text[1], isUnsafeRune) {
			return &BadRequest{Text: text[0] +
				" of the proxy must be without control characters, quotes and backslashes"}
		}
	}
	for _, host := range p.NoProxy {
		if host == "" || strings.ContainsFunc(host, func(r rune) bool {
			return unicode.IsSpace(r) || isUnsafeRune(r)
		}) {
			return &BadRequest{Text: "noProxy must contain only addresses, networks and names"}
		}
	}
	if !slices.Contains(proxyTypes, p.Type) {
		return &BadRequest{Text: "type of the proxy must be one of " + strings.Join(proxyTypes, ", ")}
	}
	if _, err := netip.ParseAddr(p.IP); err != nil && !IsHostName(p.IP) {
		return &BadRequest{Text: "ip of the proxy must be an address or a host name"}
	}
	if p.Port < 1 || p.Port > 65535 {
		return &BadRequest{Text: "port of the proxy must be a number from 1 to 65535"}
	}
	return nil
}

// parsePort converts a JSON number or string to a port number. It returns 0 if the value is invalid.
func parsePort(value any) int {
	text := ""
	switch v := value.(type) {
	case json.Number:
		text = string(v)
	case string:
		text = v
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0
	}
	return int(port)
}

// parseNoProxy parses the list of hosts that bypass the proxy.
func parseNoProxy(value any) ([]string, error) {
	list, ok := value.([]any)
	if !ok && value != nil {
		return nil, &BadRequest{Text: "noProxy must be a list"}
	}
	hosts := make([]string, 0, len(list))
	for _, item := range list {
		host, _ := item.(string) // A non-string becomes "", which Proxy.Check rejects.
		hosts = append(hosts, host)
	}
	return hosts, nil
}

// isUnsafeRune reports whether r could end a quoted string or a line in a generated configuration file.
func isUnsafeRune(r rune) bool {
	return unicode.IsControl(r) || strings.ContainsRune("\"'`\\\u2028\u2029", r)
}

// IsHostName reports whether name is a valid host name according to RFC 1123.
func IsHostName(name string) bool {
	if len(name) > 253 {
		return false
	}
	for label := range strings.SplitSeq(name, ".") {
		if label == "" || len(label) > 63 || label[0] == '-' || label[len(label)-1] == '-' ||
			strings.ContainsFunc(label, func(r rune) bool {
				return r != '-' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
			}) {
			return false
		}
	}
	return true
}
