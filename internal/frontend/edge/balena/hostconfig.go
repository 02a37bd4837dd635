package balena

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/frontend/edge/host"
	"github.com/supvisors/supvisors/rest/device"
)

// hostFile is the state file that stores the proxy settings that were applied last.
const hostFile = "host.json"

type savedHost struct {
	Proxy *host.Proxy `json:"proxy"`
}

// HostConfig implements device.Device.
func (d *Device) HostConfig(_ context.Context, secrets bool) (device.HostConfig, error) {
	name, err := d.system.Hostname()
	if err != nil {
		return device.HostConfig{}, fmt.Errorf("name of the host: %w", err)
	}
	var saved savedHost
	if err := d.folder.Load(hostFile, &saved); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return device.HostConfig{}, err
	}
	c := device.HostConfig{Hostname: name}
	if saved.Proxy != nil {
		p := device.Proxy(*saved.Proxy)
		if !secrets && p.Password != "" {
			p.Password = masked
		}
		c.Proxy = &p
	}
	return c, nil
}

// SetHostConfig implements device.Device. It validates the whole request before it changes anything.
func (d *Device) SetHostConfig(ctx context.Context, change device.HostConfigChange, force bool) error {
	if err := d.checkAllowed("host-config"); err != nil {
		return err
	}
	if change.Hostname != nil {
		name := cmp.Or(*change.Hostname, d.uuid[:7])
		if err := d.checkHostname(name, force); err != nil {
			return err
		}
		change.Hostname = &name
	}
	if change.Proxy != nil {
		if err := d.checkProxy(change.Proxy); err != nil {
			return err
		}
	}
	return d.operations.Do(ctx, func(ctx context.Context) error {
		op, err := d.beginOperation(ctx, force, d.sup.Groups()...)
		if err != nil {
			return err
		}
		defer op.end()
		if change.Hostname != nil {
			err = d.system.Run(ctx, withHostname(d.options.HostnameCommand, *change.Hostname))
			d.report(Note{Code: HostConfigChanged, Err: err, Text: "change of the host name to " + *change.Hostname})
		}
		if err == nil && change.Proxy != nil {
			err = d.setProxy(ctx, change.Proxy)
			d.report(Note{Code: HostConfigChanged, Err: err, Text: "change of the proxy of the host"})
		}
		return err
	})
}

func withHostname(command []string, name string) []string {
	command = slices.Clone(command)
	for i := range command {
		command[i] = strings.ReplaceAll(command[i], "{hostname}", name)
	}
	return command
}

// checkHostname rejects an invalid host name. Unless force is set, it also rejects a change that would alter
// the identifier of this node in the cluster.
func (d *Device) checkHostname(name string, force bool) error {
	if !device.IsHostName(name) {
		return &device.BadRequest{Text: fmt.Sprintf("%q is not a host name", name)}
	}
	if len(d.options.HostnameCommand) == 0 {
		return &device.NotPossible{Text: "no hostname_command is configured"}
	}
	if force {
		return nil
	}
	return d.checkKeepsIdentifier(d.system, name)
}

// shortHostname returns the first label of a host name. It returns an IP address unchanged.
func shortHostname(name string) string {
	if _, err := netip.ParseAddr(name); err == nil {
		return name
	}
	label, _, _ := strings.Cut(name, ".")
	return label
}

// checkProxy returns an error if the proxy settings are invalid or no proxy_file is configured.
func (d *Device) checkProxy(p *device.Proxy) error {
	if d.options.ProxyFile == "" {
		return &device.NotPossible{Text: "no proxy_file is configured"}
	}
	if p.Type == "" {
		return nil
	}
	return p.Check()
}

// setProxy writes or removes the proxy files, and then runs proxy_command if there is one.
func (d *Device) setProxy(ctx context.Context, p *device.Proxy) error {
	var saved savedHost
	if p.Type != "" {
		own := host.Proxy(*p)
		saved.Proxy = &own
	}
	if err := host.WriteProxy(d.system, d.options.ProxyFile, saved.Proxy); err != nil {
		return err
	}
	if len(d.options.ProxyCommand) > 0 {
		if err := d.system.Run(ctx, d.options.ProxyCommand); err != nil {
			return err
		}
	}
	// The proxy is already in effect, so a failure to save it does not fail the request.
	d.folder.Keep(hostFile, saved)
	return nil
}
