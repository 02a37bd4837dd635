package process

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Protection holds the sandboxing options for a process and its hooks. The zero value restricts nothing.
type Protection struct {
	Protect         bool `json:"Protect"`
	NoNewPrivileges bool `json:"NoNewPrivileges"`
	PrivateTmp      bool `json:"PrivateTmp"`
	// Capabilities is a bit mask of Linux capabilities. Nil keeps the capabilities of the user.
	Capabilities *uint64 `json:"Capabilities"`
	// Groups lists supplementary group IDs, in addition to those of the user.
	Groups []int `json:"Groups"`
	// Writable lists absolute paths. A path with the prefix "-" may be missing.
	Writable []string `json:"Writable"`
	Readable []string `json:"Readable"`
	// State lists the relative directory names of state_directory.
	State []string `json:"State"`
	// Runtime lists the relative directory names of runtime_directory.
	Runtime []string `json:"Runtime"`
}

// Options returns the names of the options that are set.
func (p *Protection) Options() (names []string) {
	for _, o := range []struct {
		name string
		set  bool
	}{
		{name: "protect", set: p.Protect},
		{name: "no_new_privileges", set: p.NoNewPrivileges},
		{name: "capabilities", set: p.Capabilities != nil},
		{name: "groups", set: p.Groups != nil},
		{name: "writable", set: p.Writable != nil},
		{name: "readable", set: p.Readable != nil},
		{name: "private_tmp", set: p.PrivateTmp},
		{name: "state_directory", set: p.State != nil},
		{name: "runtime_directory", set: p.Runtime != nil},
	} {
		if o.set {
			names = append(names, o.name)
		}
	}
	return names
}

// capabilityNames lists the names from capabilities(7), ordered by capability number.
const capabilityNames = "chown dac_override dac_read_search fowner fsetid kill setgid setuid setpcap " +
	"linux_immutable net_bind_service net_broadcast net_admin " +
	"net_raw ipc_lock ipc_owner sys_module sys_rawio sys_chroot sys_ptrace sys_pacct sys_admin sys_boot " +
	"sys_nice sys_resource sys_time sys_tty_config mknod " +
	"lease audit_write audit_control setfcap mac_override mac_admin syslog wake_alarm block_suspend " +
	"audit_read perfmon bpf checkpoint_restore"

// CapabilityName returns the name of a capability by its number.
func CapabilityName(number int) string {
	if names := strings.Fields(capabilityNames); number < len(names) {
		return names[number]
	}
	return strconv.Itoa(number)
}

// ParseCapabilities parses names such as net_bind_service or CAP_NET_RAW, or none.
func ParseCapabilities(text string) (*uint64, error) {
	var bits uint64
	names := strings.Fields(strings.ReplaceAll(strings.ToLower(text), ",", " "))
	if slices.Equal(names, []string{"none"}) {
		return &bits, nil
	}
	for _, name := range names {
		number := slices.Index(strings.Fields(capabilityNames), strings.TrimPrefix(name, "cap_"))
		if number < 0 {
			return nil,
				fmt.Errorf(
					"%q is not a capability: use names of capabilities(7), such as net_bind_service, or none alone",
					name)
		}
		bits |= 1 << number
	}
	return &bits, nil
}

// splitLines is like splitList, but also splits at newlines.
func splitLines(text string) []string { return splitList(strings.ReplaceAll(text, "\n", ",")) }

// ParsePaths parses a list of absolute paths. It keeps the "-" prefix that marks a path as optional.
func ParsePaths(text string) ([]string, error) {
	paths := splitLines(text)
	for _, path := range paths {
		if !filepath.IsAbs(strings.TrimPrefix(path, "-")) {
			return nil, fmt.Errorf("%q is not an absolute path: begin it with / or %%(here)s", path)
		}
	}
	if paths == nil { // A nil list would mean no restriction at all.
		return nil, fmt.Errorf("%q names no path: list at least one, or only /dev/null to allow no other path", text)
	}
	return paths, nil
}

// ParseFolderNames parses the names of state_directory and runtime_directory.
func ParseFolderNames(text string) ([]string, error) {
	names := splitLines(text)
	for i, name := range names {
		names[i] = filepath.Clean(name)
		if !filepath.IsLocal(name) || names[i] == "." || strings.ContainsAny(name, ": \t") {
			return nil, fmt.Errorf(
				"%q is not a valid folder name: write it as shop or shop/cache, and several with commas",
				name)
		}
	}
	return names, nil
}
