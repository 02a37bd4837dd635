package balena

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/build"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/parts/host"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rest/device"
)

// emptyLimit is how long the end of the host waits for the cluster to move what is managed to other nodes.
const emptyLimit = time.Minute

// Part serves the device API where a listener asks for it.
type Part struct {
	device   *Device // nil when none does
	cluster  *base.Cluster
	standing cluster.Standing // before the end of the host
}

// Open implements daemon.Part.
func (p *Part) Open(b *base.Base) (err error) {
	o := b.Config.Device
	if o == nil {
		identifier := b.Config.Supervisord.Identifier
		if b.Cluster != nil {
			identifier = b.Cluster.View().Self.Identifier
		}
		b.Container = func(i process.Info) string { return containerID(identifier, i) } // the agent API shows them too
		return nil
	}
	p.cluster = b.Cluster
	c := Config{
		Options:    *o,
		Supervisor: b.Supervisor,
		Bus:        b.Bus,
		Started:    b.Config,
		Folder:     b.State,
		Keys:       b.Keys,
		System:     host.New(b.Children, b.Log.Logger),
		Version:    build.Version,
		Load:       b.Reread,
		Protected:  []string{b.State.Path("")},
		Workers:    b.Workers,
		Health:     b.Health,
		Identify:   func() { b.Supervisor.SendRemoteComm("identify", b.Config.Supervisord.Identifier) },
		Logger:     b.Log.Logger,
		Tell:       func(n Note) { b.Note(base.Note(n)) },
	}
	for _, r := range b.Config.Rest {
		if slices.Contains(r.APIs, "device") && r.Socket == "" && c.APIPort == 0 {
			c.APIPort = r.Server.Port
			c.Address = addressOf(r)
		}
	}
	if p.cluster != nil {
		c.Cluster = p.cluster
		c.Rules = p.cluster.Rules.Reload
		c.Leave = p.leave
		c.Rejoin = p.rejoin
		c.Call = p.call
	}
	p.device, err = New(c)
	if err != nil {
		return err
	}
	b.AddEnvironment(p.device.Environment)
	b.AddHealth(p.device.Checks)
	b.Container, b.Reached = p.device.ContainerID, func() map[string]bool { return p.device.Reach().Targets }
	b.HandleAPI("device", func(l *base.Listener) (http.Handler, error) {
		return device.New(device.Config{Device: p.device, Log: b.Log.Logger, Door: l.Door()})
	}, device.Roots())
	if p.cluster == nil {
		return nil
	}
	h, err := device.New(device.Config{Device: p.device, Log: b.Log.Logger})
	b.Handle(fleetPath, base.Peer, serveForwarded(h))
	return err
}

// addressOf returns the URL by which programs on this host reach a port.
func addressOf(r config.Rest) string {
	u := url.URL{Scheme: "http", Path: r.Prefix}
	if r.Server.CertFile != "" {
		u.Scheme = "https"
	}
	host := r.Server.Host
	switch ip, err := netip.ParseAddr(host); {
	case host == "", err == nil && ip == netip.IPv4Unspecified():
		host = "127.0.0.1"
	case err == nil && ip == netip.IPv6Unspecified():
		host = "::1"
	}
	u.Host = net.JoinHostPort(host, strconv.Itoa(r.Server.Port))
	return u.String()
}

// Run implements daemon.Part.
func (p *Part) Run(ctx context.Context) {
	if p.device == nil {
		return
	}
	var work sync.WaitGroup
	defer work.Wait()
	if p.cluster != nil {
		work.Go(func() { p.device.FollowLocks(ctx, p.cluster.Locked) })
	}
	p.device.Run(ctx)
}

// Close implements daemon.Part.
func (p *Part) Close() error {
	if p.device != nil {
		p.device.Close()
	}
	return nil
}

// leave has the cluster move what is managed to other nodes, as long as it can; rejoin takes that back.
func (p *Part) leave(ctx context.Context) error {
	p.standing = p.cluster.Standing()
	ctx, cancel := context.WithTimeout(ctx, emptyLimit)
	defer cancel()
	watch := p.cluster.Watch(1)
	defer watch.Close()
	p.cluster.SetStanding(cluster.Draining)
	return node.Drained(ctx, watch.C)
}

func (p *Part) rejoin(context.Context) error {
	p.cluster.SetStanding(p.standing)
	return nil
}
