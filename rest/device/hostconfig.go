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
	Port     string   `json:"port"` // a text, as the original has it
	Login    string   `json:"login,omitempty"`
	Password string   `json:"password,omitempty"`
	NoProxy  []string `json:"noProxy,omitempty"`
}

func hostConfig(c *call) error {
	now, err := c.h.cfg.Device.HostConfig(c.r.Context(), c.scope.secrets(""))
	if err != nil {
		return err
	}
	body := hostBody{networkBody{Hostname: now.Hostname}}
	if p := now.Proxy; p != nil {
		body.Network.Proxy = &proxyBody{
			Type:     p.Type,
			IP:       p.IP,
			Port:     strconv.Itoa(p.Port),
			Login:    p.Login,
			Password: p.Password,
			NoProxy:  p.NoProxy,
		}
	}
	return c.json(http.StatusOK, body)
}

func setHostConfig(c *call) error {
	f, err := c.fields()
	if err != nil {
		return err
	}
	change, err := c.hostChange(f)
	if err != nil {
		return err
	}
	if err := c.h.cfg.Device.SetHostConfig(c.r.Context(), change, f.flag("force")); err != nil {
		return err
	}
	return c.text("OK")
}

// hostChange reads what a PATCH asks for.
func (c *call) hostChange(f fields) (change HostConfigChange, err error) {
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

// isDefault reports whether a value asks for what would be without it.
func isDefault(value any) bool {
	object, isObject := value.(map[string]any)
	return value == nil || value == "" || value == false || isObject && len(object) == 0
}

// mergeProxy puts what is given over the present proxy: what is not given stays.
func (c *call) mergeProxy(ctx context.Context, given fields) (*Proxy, error) {
	now, err := c.h.cfg.Device.HostConfig(ctx, true)
	if err != nil {
		return nil, err
	}
	p := &Proxy{}
	if now.Proxy != nil {
		*p = *now.Proxy
		shown, err := c.h.cfg.Device.HostConfig(ctx, c.scope.secrets(""))
		if err != nil {
			return nil, err
		}
		if shown.Proxy != nil && given["password"] == shown.Proxy.Password { // masked, perhaps, and sent back with the rest
			delete(given, "password")
		}
	}
	for name, field := range map[string]*string{
		"type":     &p.Type,
		"ip":       &p.IP,
		"login":    &p.Login,
		"password": &p.Password,
	} {
		value, there := given[name]
		text, ok := value.(string)
		if there && value != nil && !ok {
			return nil, &BadRequest{Text: name + " of the proxy must be a text"}
		}
		if there {
			*field = text
		}
	}
	if port, there := given["port"]; there {
		p.Port = portOf(port)
	}
	if list, there := given["noProxy"]; there {
		p.NoProxy, err = noProxy(list)
		if err != nil {
			return nil, err
		}
	}
	if _, there := given["password"]; !there && c.scope.App != "" && p.Password != "" &&
		(p.IP != now.Proxy.IP || p.Port != now.Proxy.Port) {
		return nil,
			&BadRequest{Text: "password of the proxy must be given again for another ip or port: only the global key takes it along"}
	}
	return p, p.Check()
}

// proxyTypes are those of redsocks.
var proxyTypes = []string{"socks4", "socks5", "http-connect", "http-relay"}

// Check returns why this is no complete proxy, or what of it could break out of its place in a file.
func (p *Proxy) Check() error {
	for _, text := range [][2]string{{"ip", p.IP}, {"login", p.Login}, {"password", p.Password}} {
		if strings.ContainsFunc(text[1], breaksOut) {
			return &BadRequest{Text: text[0] +
				" of the proxy must be without control characters, quotes and backslashes"}
		}
	}
	for _, host := range p.NoProxy {
		if host == "" || strings.ContainsFunc(host, func(r rune) bool { return unicode.IsSpace(r) || breaksOut(r) }) {
			return &BadRequest{Text: "noProxy must have addresses, networks and names"}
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

// portOf reads a number, or a text with one; 0 is none.
func portOf(value any) int {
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

// noProxy reads the list of what is reached without the proxy.
func noProxy(value any) ([]string, error) {
	list, ok := value.([]any)
	if !ok && value != nil {
		return nil, &BadRequest{Text: "noProxy must be a list"}
	}
	hosts := make([]string, 0, len(list))
	for _, item := range list {
		host, _ := item.(string) // "" is refused with the rest
		hosts = append(hosts, host)
	}
	return hosts, nil
}

// breaksOut reports whether a character could end a quoted text, or a line, of the files that the values are written to.
func breaksOut(r rune) bool {
	return unicode.IsControl(r) || strings.ContainsRune("\"'`\\\u2028\u2029", r)
}

// IsHostName reports whether a text is a host name of RFC 1123.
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
