package stats

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// statfsTimeout is how long a measurement waits for statfs. Local file systems respond within microseconds.
const statfsTimeout = 200 * time.Millisecond

// unescape decodes the octal escapes that the kernel uses for whitespace and backslashes in mount points.
var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// partitions returns the mount points of device-backed file systems, as Supvisors does. It includes zfs, and
// excludes tmpfs, cgroups and network file systems. The second result lists those that are read-only.
func partitions(proc procfs.FS, root string) (points, readOnly []string, err error) {
	mounts, err := deviceMounts(proc, root)
	for _, m := range mounts {
		point := unescape.Replace(m.MountPoint)
		points = append(points, point)
		// A later mount hides an earlier one at the same point.
		readOnly = slices.DeleteFunc(readOnly, func(hidden string) bool { return hidden == point })
		if isReadOnly(m) {
			readOnly = append(readOnly, point)
		}
	}
	return points, readOnly, err
}

// isReadOnly reports whether the file system itself is read-only, as the image of a snap is. A read-only mount of a
// writable file system does not count, because other mounts can still fill it.
func isReadOnly(m *procfs.MountInfo) bool {
	_, ok := m.SuperOptions["ro"]
	return ok
}

// deviceMounts returns the mounts of the file systems that partitions describes.
func deviceMounts(proc procfs.FS, root string) ([]*procfs.MountInfo, error) {
	list, err := os.ReadFile(filepath.Join(root, "filesystems"))
	if err != nil {
		return nil, err
	}
	onDevice := map[string]bool{"zfs": true}
	for line := range strings.Lines(string(list)) {
		if kind, name, _ := strings.Cut(line, "\t"); kind != "nodev" {
			onDevice[strings.TrimSpace(name)] = true
		}
	}
	mounts, err := proc.GetMounts()
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(mounts, func(m *procfs.MountInfo) bool {
		return !onDevice[m.FSType] || m.Source == "none"
	}), nil
}

// diskUsage calls statfs in a separate goroutine for each file system, because the call may block forever. A
// hung file system delays only one measurement. It is omitted, and not queried again, until the call returns.
type diskUsage struct {
	statfs   func(path string, buf *unix.Statfs_t) error
	failures *failures
	// pending holds a buffered result channel for each mount point with an outstanding statfs call.
	pending map[string]chan statfsResult
}

type statfsResult struct {
	usage Float
	err   error
}

func newDiskUsage(failures *failures) *diskUsage {
	return &diskUsage{statfs: unix.Statfs, failures: failures, pending: map[string]chan statfsResult{}}
}

// measure returns the usage of each responsive mount point, in percent of the space that an unprivileged user
// can fill.
func (d *diskUsage) measure(points []string) map[string]Float {
	// Discard late results of earlier measurements, because they are out of date.
	maps.DeleteFunc(d.pending, func(_ string, late chan statfsResult) bool { return len(late) > 0 })
	var queried []string
	for _, point := range points {
		if d.pending[point] == nil {
			queried = append(queried, point)
			d.pending[point] = d.startStatfs(point)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), statfsTimeout)
	defer cancel()
	usage := make(map[string]Float, len(queried))
	for _, point := range queried {
		a, isDone := await(ctx, d.pending[point])
		if isDone {
			delete(d.pending, point)
		}
		if a.err != nil {
			d.failures.report("disk usage", fmt.Errorf("statfs %s: %w", point, a.err))
			continue
		}
		usage[point] = a.usage
	}
	return usage
}

func await(ctx context.Context, reply chan statfsResult) (a statfsResult, isDone bool) {
	select {
	case a = <-reply:
		return a, true
	case <-ctx.Done():
	}
	select {
	// Prefer a result that is ready, even if another file system has used up the timeout.
	case a = <-reply:
		return a, true
	default:
		return statfsResult{err: unix.ETIMEDOUT}, false
	}
}

func (d *diskUsage) startStatfs(point string) chan statfsResult {
	reply := make(chan statfsResult, 1)
	statfs := d.statfs
	go func() {
		var s unix.Statfs_t
		if err := statfs(point, &s); err != nil {
			reply <- statfsResult{err: err}
			return
		}
		used := float64(s.Blocks) - float64(s.Bfree)
		reply <- statfsResult{usage: percent(used, used+float64(s.Bavail))}
	}()
	return reply
}
