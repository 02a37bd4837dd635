package balena

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rest/device"
)

// identityFile is the state file that stores the UUID of the device.
const identityFile = "device.json"

type savedIdentity struct {
	UUID string `json:"uuid"`
}

// numericID derives an ID from a name, the same on every node: the low 31 bits of FNV-1a-32, but never 0.
func numericID(name string) int {
	h := fnv.New32a()
	h.Write([]byte(name)) // never fails
	if n := int(h.Sum32() & math.MaxInt32); n != 0 {
		return n
	}
	return 1
}

// loadUUID returns the configured UUID, or else the saved UUID, which it generates on first use.
func loadUUID(configured, identifier string, folder Folder) (string, error) {
	if configured != "" {
		if !isHex(configured, 32) {
			return "", fmt.Errorf("uuid %q: not 32 lower-case hex digits", configured)
		}
		return configured, nil
	}
	var saved savedIdentity
	err := folder.Load(identityFile, &saved)
	if err == nil && isHex(saved.UUID, 32) {
		return saved.UUID, nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("identity of the device: %w", err)
	}
	saved.UUID = newUUID(identifier)
	if err := folder.Save(identityFile, saved); err != nil {
		return "", fmt.Errorf("identity of the device: %w", err)
	}
	return saved.UUID, nil
}

// newUUID derives a UUID from /etc/machine-id and the node identifier. Without a machine ID, the UUID is
// random.
func newUUID(identifier string) string {
	machine, err := os.ReadFile("/etc/machine-id")
	if err != nil || len(strings.TrimSpace(string(machine))) == 0 {
		machine = make([]byte, 32)
		rand.Read(machine)
	}
	sum := sha256.Sum256([]byte(strings.TrimSpace(string(machine)) + "\x00" + identifier))
	return hex.EncodeToString(sum[:16])
}

func isHex(s string, length int) bool {
	return len(s) == length && strings.Trim(s, "0123456789abcdef") == ""
}

// appUUID returns the uuid of an application, which is the same on every node.
func appUUID(group string) string {
	sum := sha256.Sum256([]byte("application\x00" + group))
	return hex.EncodeToString(sum[:16])
}

// appIDs maps group names to the numeric IDs that the option app_ids assigns.
type appIDs map[string]int

func (n appIDs) of(group string) int {
	if id, ok := n[group]; ok {
		return id
	}
	return numericID(group)
}

// check returns an error if an ID is out of range or two groups have the same ID.
func (n appIDs) check(groups []string) error {
	seen := map[int]string{}
	for _, group := range groups {
		id := n.of(group)
		if id < 1 || id > math.MaxInt32 {
			return fmt.Errorf("number %d of application %s: not between 1 and %d", id, group, math.MaxInt32)
		}
		if other, ok := seen[id]; ok {
			return fmt.Errorf("applications %s and %s have the same number %d: give one of them another in app_ids of [device]", other, group, id)
		}
		seen[id] = group
	}
	return nil
}

// resolve finds the group that app refers to. It tries names first, then configured IDs, then derived IDs.
func (n appIDs) resolve(app string, groups []string) (string, error) {
	if slices.Contains(groups, app) {
		return app, nil
	}
	id, err := strconv.Atoi(app)
	if err != nil || id < 1 || strconv.Itoa(id) != app {
		return "", &device.UnknownApp{App: app}
	}
	for _, group := range groups {
		if n[group] == id {
			return group, nil
		}
	}
	for _, group := range groups {
		if _, configured := n[group]; !configured && numericID(group) == id {
			return group, nil
		}
	}
	return "", &device.UnknownApp{App: app}
}

// ContainerID returns the ID that the API reports as the container ID of a process.
func (d *Device) ContainerID(info process.Info) string { return containerID(d.uuid, info) }

// containerID derives a container ID for a process on a node. The ID changes with each start of the process.
func containerID(node string, info process.Info) string {
	text := info.Group + ":" + info.Name
	if !info.Start.IsZero() {
		text = node + "\x00" + text + "\x00" + strconv.FormatInt(info.Start.UnixNano(), 10)
	}
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}
