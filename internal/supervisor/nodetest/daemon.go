package nodetest

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/history/eventlog"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/filewatch"
)

// daemon is the process of the daemon, from its start to its end, through all its images. It does what package daemon does.
type daemon struct {
	node     *node
	ctx      context.Context // ends when it is killed
	kill     context.CancelFunc
	door     door
	upgrades chan struct{}
	signals  chan struct{} // SIGTERM
	ended    chan struct{}
	state    *eventlog.Folder  // of the present image; of host.mu
	held     map[string][]byte // that the image before could not write
}

// start is that of the daemon by its service manager, unless it runs.
func (n *node) start() {
	d := &daemon{
		node:     n,
		upgrades: make(chan struct{}, 1),
		signals:  make(chan struct{}, 1),
		ended:    make(chan struct{}),
		door:     door{opened: make(chan struct{})},
	}
	d.ctx, d.kill = context.WithCancel(context.Background())
	n.mu.Lock()
	if n.daemon != nil {
		n.mu.Unlock()
		return
	}
	n.daemon = d
	clear(n.heard)
	clear(n.listened)
	n.mu.Unlock()
	n.tell("system", "the daemon starts")
	n.booted()
	n.lingering.Go(d.live)
}

// gone notes that the daemon runs no more.
func (d *daemon) gone() {
	d.node.mu.Lock()
	defer d.node.mu.Unlock()
	if d.node.daemon == d {
		if d.state != nil {
			d.state.Close() // or the next one could not use it
			d.node.disk.lost.Store(d.node.disk.full.Load())
		}
		d.node.daemon = nil
		close(d.ended)
	}
}

func (d *daemon) terminate() {
	select {
	case d.signals <- struct{}{}:
	default:
	}
}

// live is the main function of the daemon.
func (d *daemon) live() {
	defer d.kill()
	var saved *supervisor.Saved
	for {
		i, err := d.newImage(saved)
		if err != nil {
			if d.ctx.Err() == nil {
				d.node.violate("the daemon does not start: %v", err)
			}
			d.door.close(errKilled)
			d.gone()
			return
		}
		saved = i.work(d)
		if saved == nil {
			return
		}
	}
}

// newImage is an exec of the daemon.
func (d *daemon) newImage(saved *supervisor.Saved) (*image, error) {
	n := d.node
	i := &image{node: n}
	i.ctx, i.kill = context.WithCancel(d.ctx)
	cfg, err := n.load()
	if err != nil {
		return nil, err
	}
	i.state = eventlog.NewFolder(eventlog.FolderConfig{Dir: n.disk.dir, Held: d.held, Logger: slog.New(activity{i})})
	n.mu.Lock()
	d.state, n.watcher = i.state, filewatch.NewDeaf(slog.New(activity{i}))
	n.mu.Unlock()
	bus := event.NewBus()
	context.AfterFunc(i.ctx, bus.Close)
	deps := supervisor.Deps{
		Spawner: i, Bus: bus, Notify: i.observe, Log: &supervisor.ActivityLog{Logger: slog.New(activity{i})},
		Reload: n.load, Node: "node", Syslog: nowhere{}, Stdout: nowhere{}, Jobs: memory{i}, Files: n.watcher,
	}
	if cfg.Supervisord.RestoreState {
		deps.Wishes = memory{i}
	}
	left := n.left()
	if saved == nil {
		deps.Left = left
		n.setReaps(i, true)
	} else {
		deps.Saved = saved
		deps.Loaded, err = config.Restore(saved.Loaded, confPath, config.Flags{})
		if err != nil {
			return nil, err
		}
	}
	i.sup, err = supervisor.New(cfg, deps)
	if err != nil {
		return nil, err
	}
	if saved == nil {
		n.see(i.sup.Processes())
	}
	n.setReaps(i, true)
	return i, nil
}

// startPatience is how long clients wait at most for the start of the programs.
const startPatience = time.Second

// work is what an image does until it ends. It returns what the next one goes on with, nil for the end of the daemon.
func (i *image) work(d *daemon) *supervisor.Saved {
	letIn := time.AfterFunc(startPatience, func() { d.door.open(i) })
	noMore := make(chan struct{})
	heard := make(chan struct{})
	go func() {
		defer close(heard)
		select {
		case <-d.signals:
			i.sup.End(caller.With(i.ctx, caller.Caller{Door: caller.Signal}), supervisor.Shutdown)
		case <-noMore:
		}
	}()
	i.state.Started()
	i.sup.Start()
	letIn.Stop()
	d.door.open(i)
	var saved *supervisor.Saved
	select {
	case <-i.upgrades(d):
		close(noMore) // what comes now is for the next image
		<-heard
		saved = i.freeze(d)
		if saved != nil && i.sup.State() == supervisor.Shutdown {
			d.terminate()
		}
		return saved
	case <-i.sup.Ending():
		i.node.tell("daemon", "ends")
		i.ends.Store(true)
		if i.sup.Shutdown(i.ctx) == nil {
			i.node.tell("daemon", "has ended")
			d.door.close(errEnded)
			i.node.orphan()
			d.gone()
			close(noMore)
			return nil
		}
	case <-i.ctx.Done():
	}
	close(noMore)
	d.door.close(errKilled)
	i.bury()
	return nil
}

// upgrades returns a channel that is closed when the daemon is to be upgraded, and can be: its logs answer.
func (i *image) upgrades(d *daemon) <-chan struct{} {
	begins := make(chan struct{})
	go func() {
		for {
			select {
			case <-d.upgrades:
			case <-i.sup.Ending():
				return
			case <-i.ctx.Done():
				return
			}
			err := i.sup.CheckLogs(i.ctx)
			if err == nil {
				close(begins)
				return
			}
			i.node.tell("daemon", "is not upgraded: %v", err)
		}
	}()
	return begins
}

// freeze leaves the work to the next image.
func (i *image) freeze(d *daemon) *supervisor.Saved {
	n := i.node
	n.tell("daemon", "is upgraded")
	i.sup.Yield()
	d.door.pass()
	n.setReaps(i, false)
	frozen, err := i.sup.Freeze(context.Background())
	if i.ctx.Err() != nil {
		d.door.close(errKilled)
		return nil
	}
	i.state.Close()
	d.held = i.state.Held()
	i.kill() // that is the exec
	text, bad := json.Marshal(frozen)
	saved := &supervisor.Saved{}
	if err = errors.Join(err, bad, json.Unmarshal(text, saved)); err != nil {
		n.violate("the upgrade is not whole: %v", err)
	}
	return saved
}

// bury ends what is left of an image that was killed, whose work reaches nobody any more.
func (i *image) bury() { _, _ = i.sup.Freeze(context.Background()) }
