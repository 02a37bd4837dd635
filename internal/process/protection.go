package process

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Protection limits what a process and the commands around it may touch. The zero value limits nothing.
type Protection struct {
	Protect         bool     `json:"Protect"`
	NoNewPrivileges bool     `json:"NoNewPrivileges"`
	PrivateTmp      bool     `json:"PrivateTmp"`
	Capabilities    *uint64  `json:"Capabilities"` // a bit for each that it has; nil keeps those of its user
	Groups          []int    `json:"Groups"`       // beside those of its user
	Writable        []string `json:"Writable"`     // absolute paths; one that begins with "-" may be missing
	Readable        []string `json:"Readable"`
	State           []string `json:"State"`   // names of folders, relative
	Runtime         []string `json:"Runtime"` // names of folders, relative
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

// capabilityNames are those of capabilities(7), in the order of their numbers.
const capabilityNames = "chown dac_override dac_read_search fowner fsetid kill setgid setuid setpcap linux_immutable net_bind_service net_broadcast net_admin " +

	"net_raw ipc_lock ipc_owner sys_module sys_rawio sys_chroot sys_ptrace sys_pacct sys_admin sys_boot sys_nice sys_resource sys_time sys_tty_config mknod " +

	"lease audit_write audit_control setfcap mac_override mac_admin syslog wake_alarm block_suspend audit_read perfmon bpf checkpoint_restore"

// CapabilityName returns the name of a capability by its number.
func CapabilityName(number int) string {
	if names := strings.Fields(capabilityNames); number < len(names) {
		return names[number]
	}
	return strconv.Itoa(number)
}

// ParseCapabilities reads names such as net_bind_service or CAP_NET_RAW, or none.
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
				fmt.Errorf("%q is no capability: use names of capabilities(7), such as net_bind_service, or none alone",
					name)
		}
		bits |= 1 << number
	}
	return &bits, nil
}

// items splits a list at commas and line ends.
func items(text string) (list []string) {
	for item := range strings.SplitSeq(strings.ReplaceAll(text, "\n", ","), ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			list = append(list, item)
		}
	}
	return list
}

// ParsePaths reads absolute paths. A "-" before one stays.
func ParsePaths(text string) ([]string, error) {
	paths := items(text)
	for _, path := range paths {
		if !filepath.IsAbs(strings.TrimPrefix(path, "-")) {
			return nil, fmt.Errorf("%q is no absolute path: begin it with / or %%(here)s", path)
		}
	}
	if paths == nil { // it would limit nothing
		return nil, fmt.Errorf("%q names no path: name /dev/null to allow none", text)
	}
	return paths, nil
}

// ParseFolderNames reads the names of state_directory and runtime_directory.
func ParseFolderNames(text string) ([]string, error) {
	names := items(text)
	for i, name := range names {
		names[i] = filepath.Clean(name)
		if !filepath.IsLocal(name) || names[i] == "." || strings.ContainsAny(name, ": \t") {
			return nil, fmt.Errorf("%q is no name of a folder: write it as shop or shop/cache, and several with commas",
				name)
		}
	}
	return names, nil
}
