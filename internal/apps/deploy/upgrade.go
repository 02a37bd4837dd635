package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// offersFolder is the state subfolder in which an in-place upgrade saves the content that other nodes are still
// fetching.
const offersFolder = "offers"

// PauseForUpgrade implements base.Pauser. It waits for the tasks that the new binary cannot simply repeat.
func (p *Part) PauseForUpgrade(ctx context.Context) (resume func(), err error) {
	select {
	case <-p.deps.startGate:
	case <-ctx.Done():
		return nil, errors.New("the node is still catching up with a set or a release")
	}
	p.addPauses(1)
	resume = func() { p.addPauses(-1) }
	var blocking rollout.Task
	_, err = p.await(ctx, func(*snapshot) bool {
		tasks := slices.DeleteFunc(p.runningTasks(), isRepeatedAfterUpgrade)
		if len(tasks) > 0 && tasks[0].Action != blocking.Action {
			blocking = tasks[0]
			p.deps.Log.Info("the upgrade waits, because " + describeTask(blocking))
		}
		return len(tasks) == 0
	})
	if errors.Is(err, context.DeadlineExceeded) {
		err = errors.New(describeTask(blocking))
	}
	if err == nil {
		err = p.storeOffers()
	}
	if err != nil {
		resume()
		return nil, err
	}
	return resume, nil
}

// addPauses adds n to the number of in-place upgrades in progress. The core starts no new tasks while that
// number is positive.
func (p *Part) addPauses(n int) {
	p.dispatch(func(c *rollout.Core) {
		p.pauses += n
		c.Pause(p.pauses > 0)
	})
}

// isRepeatedAfterUpgrade reports whether an in-place upgrade interrupts a task and repeats it afterwards. The
// upgrade does not wait for these tasks, because their duration depends on the user's settings.
func isRepeatedAfterUpgrade(t rollout.Task) bool {
	repeated := []rollout.Action{rollout.Prepare, rollout.Try, rollout.Launch, rollout.Confirm, rollout.CheckSite}
	return slices.Contains(repeated, t.Action)
}

func (d *driver) runningTasks() []rollout.Task {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.core.Running()
}

// describeTask returns a clause for messages that describes a running task.
func describeTask(t rollout.Task) string {
	title := t.Rollout.Subject.Title(t.Version)
	switch t.Action {
	case rollout.Migrate:
		return "prepare_once of " + title + " is running"
	case rollout.RunAfter:
		return "the after command of " + title + " is running"
	case rollout.Rollback:
		return "the node is rolling back to " + title
	case rollout.Adopt:
		return "the node is catching up with " + title
	}
	return "the node is finishing the roll-out of " + title
}

// offerPath returns the path at which an upgrade saves the content with a SHA-256. The suffix keeps the file
// out of backups.
func (l *localNode) offerPath(sum string) string {
	return l.State.Path(filepath.Join(offersFolder, filepath.Base("/"+sum+appdir.ArchiveSuffix)))
}

// openAnyContent opens the content of a version for transfer. It also finds content that was saved before an
// in-place upgrade, and that of displaced versions.
func (d *driver) openAnyContent(subject rollout.Subject, sum string) (io.ReadCloser, error) {
	if file, err := os.Open(d.displacedStore(subject).path(sum)); err == nil {
		return file, nil
	}
	content, err := d.kinds[subject.Kind()].openContent(subject.Name(), sum)
	if err == nil {
		return content, nil
	}
	if file, openErr := os.Open(d.offerPath(sum)); openErr == nil {
		return file, nil
	}
	return nil, err
}

// offeredRollouts returns the roll-outs whose content the nodes are fetching from this node.
func (d *driver) offeredRollouts() []rollout.Rollout {
	return slices.DeleteFunc(slices.Clone(d.snapshot().Rollouts), func(r rollout.Rollout) bool {
		return r.Phase != rollout.Preparing || r.Source != d.deps.NodeName
	})
}

// storeOffers saves the uploads and sets that other nodes still need to the state folder, so that they survive
// an in-place upgrade.
func (d *driver) storeOffers() error {
	for _, r := range d.offeredRollouts() {
		var err error
		for _, sum := range contentSums(r.To) {
			err = errors.Join(err, d.storeOffer(r, sum))
		}
		if err != nil {
			return fmt.Errorf("the nodes still fetch %s from here, and it cannot be stored: %w", r.Subject.Title(r.To),
				err)
		}
	}
	return nil
}

func (d *driver) storeOffer(r rollout.Rollout, sum string) error {
	path := d.offerPath(sum)
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	content, err := d.openAnyContent(r.Subject, sum)
	if err != nil {
		return nil // The offer has just ended, or a restart has lost it.
	}
	defer content.Close()
	if err := errors.Join(d.deps.State.Claim(), os.MkdirAll(filepath.Dir(path), 0o700)); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	if err = errors.Join(err, file.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	d.removeOfferLater(r, path)
	return nil
}

// removeOfferLater removes the stored content of a roll-out once all nodes have it.
func (d *driver) removeOfferLater(r rollout.Rollout, path string) {
	d.holdUntilPrepared(r, func() {
		if d.ctx.Err() == nil {
			_ = os.Remove(path) // If this fails, the next start removes the file.
		}
	})
}

// resumeOffers continues to serve the content that was saved before an in-place upgrade, and removes the files
// that no node needs.
func (d *driver) resumeOffers() {
	entries, _ := os.ReadDir(d.deps.State.Path(offersFolder)) // Most nodes have no such folder.
	offered := d.offeredRollouts()
	for _, entry := range entries {
		path := d.deps.State.Path(filepath.Join(offersFolder, entry.Name()))
		sum := strings.TrimSuffix(entry.Name(), appdir.ArchiveSuffix)
		i := slices.IndexFunc(offered, func(r rollout.Rollout) bool { return slices.Contains(contentSums(r.To), sum) })
		if i >= 0 {
			d.removeOfferLater(offered[i], path)
		} else {
			_ = os.Remove(path) // If this fails, the next start of the daemon tries again.
		}
	}
}
