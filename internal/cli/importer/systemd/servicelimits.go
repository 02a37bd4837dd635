package systemd

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

func (v *service) setResources() {
	for name := range strings.FieldsSeq("NOFILE NPROC CORE MEMLOCK STACK AS CPU FSIZE") {
		s := v.Last("Limit" + name)
		if s.Or("") == "" {
			continue
		}
		limits := strings.Split(s.Value, ":")
		for i, limit := range limits {
			switch d, err := draft.ParseSpan(limit); {
			case limit == "infinity":
				limits[i] = "unlimited"
			case name == "CPU" && err == nil:
				limits[i] = draft.Seconds(d)
			case !draft.ConsistsOf(limit, draft.Digits):
				limits[i] = draft.ByteSize(limit)
			}
		}
		if name == "NOFILE" && slices.Contains(limits, "unlimited") {
			s.Differ("the kernel allows no more open files than fs.nr_open, which is %s by default", maxOpenFiles)
			limits = strings.Split(strings.ReplaceAll(s.Value, "infinity", maxOpenFiles), ":")
		}
		v.p.Set("rlimit_"+strings.ToLower(name), strings.Join(limits, ":"), s)
	}
	v.p.Copy("nice", v.Last("Nice"))
	v.p.Copy("oom_score_adj", v.Last("OOMScoreAdjust"))
	v.p.Copy("cpu_max", v.Last("CPUQuota"))
	for _, s := range v.List("CPUAffinity") {
		for cpus := range strings.FieldsSeq(strings.ReplaceAll(s.Value, ",", " ")) {
			v.p.Extend("cpu_affinity", cpus, s)
		}
	}
	v.setCgroupLimit("memory_max", v.Last("MemoryMax", "MemoryLimit"), draft.ByteSize)
	v.setCgroupLimit("memory_high", v.Last("MemoryHigh"), draft.ByteSize)
	v.setCgroupLimit("pids_max", v.Last("TasksMax"), strings.TrimSpace)
}

const maxOpenFiles = "1048576"

func (v *service) setCgroupLimit(key string, s *draft.Setting, convert func(string) string) {
	switch value := s.Or("infinity"); {
	case value == "infinity":
		s.Keep("no limit")
	case strings.HasSuffix(value, "%"):
		s.LeaveOut("%s does not accept a percentage. Add it with an absolute value", key)
	default:
		v.p.Set(key, convert(value), s)
	}
}

func (v *service) setProtection() {
	if s := v.Last("NoNewPrivileges"); s.IsTrue() {
		v.p.Set("no_new_privileges", "true", s)
	}
	v.extendWithWords("groups", v.List("SupplementaryGroups"))
	v.extendWithWords("state_directory", v.List("StateDirectory"))
	v.extendWithWords("runtime_directory", v.List("RuntimeDirectory"))
	if v.isPersonal() {
		v.Named("StateDirectory", "RuntimeDirectory").Judge(draft.Differs, "the daemon creates a different folder "+
			"than systemctl --user does. Move the files, and use STATE_DIRECTORY or RUNTIME_DIRECTORY to find them")
	}
	// Without root, private_tmp fails every start. Only a unit with a user proves that the daemon will have root.
	if s := v.Last("PrivateTmp"); s.Or("") != "" && !s.IsFalse() {
		if v.p.Has("user") && !v.isPersonal() {
			v.p.Set("private_tmp", "true", s)
		} else {
			s.LeaveOut("private_tmp needs a daemon that runs as root. If yours does, add private_tmp=true")
		}
	}
	v.setCapabilities()
	v.setWritable()
}

func (v *service) extendWithWords(key string, all draft.Settings) {
	for _, s := range all {
		for _, word := range v.words(s) {
			name, link, _ := strings.Cut(word, ":")
			v.p.Extend(key, strings.TrimSuffix(name, "/"), s)
			if link != "" {
				s.Differ("the daemon does not create the link %s. Create it in pre_start", link)
			}
		}
	}
}

const noExceptions = "capabilities takes no list of exceptions. List those that the program needs"

// setCapabilities never grants more than systemd does. Root has the bounding set, and other users the ambient one.
func (v *service) setCapabilities() {
	bounding := v.List("CapabilityBoundingSet")
	ambient := v.List("AmbientCapabilities")
	limits := v.Named("CapabilityBoundingSet")
	allowed, open := capabilityNames(bounding)
	granted, from := allowed, limits
	if account := v.p.Option("user"); account != nil && !draft.Among(account.Value, "root 0") {
		wanted, inverted := capabilityNames(ambient)
		granted = slices.DeleteFunc(wanted, func(name string) bool {
			return len(limits) > 0 && slices.Contains(allowed, name) == open
		})
		from = append(ambient, limits...)
		if inverted {
			granted = nil
			ambient.Judge(draft.LeftOut, noExceptions)
		}
		if len(limits) > 0 && (open || len(granted) < len(allowed)) {
			bounding.Judge(draft.Differs,
				"the program keeps only its ambient capabilities, and files can give it no others")
		}
	} else if ambient.Judge(draft.Same, "root has all capabilities of its bounding set"); open {
		bounding.Judge(draft.LeftOut, noExceptions)
		return
	}
	if len(from) == 0 {
		return
	}
	if len(granted) == 0 {
		granted = []string{"none"}
	}
	v.p.Set("capabilities", strings.Join(granted, ", "), from...)
}

// capabilityNames merges the lines of a set. If inverted is true, the set has all capabilities except the names.
func capabilityNames(all draft.Settings) (names []string, inverted bool) {
	for i, s := range all {
		list, exceptions := strings.CutPrefix(s.Value, "~")
		if i == 0 {
			inverted = exceptions
		}
		for _, word := range splitUnitWords(strings.ToLower(list)) {
			name := strings.TrimPrefix(word, "cap_")
			names = slices.DeleteFunc(names, func(other string) bool { return other == name })
			if exceptions == inverted {
				names = append(names, name)
			}
		}
	}
	return names, inverted
}

// kernelTrees are the folders that ProtectSystem=strict leaves writable, unless another setting protects them.
var kernelTrees = []struct {
	path        string
	protectedBy []string
}{
	{path: "/dev", protectedBy: []string{"PrivateDevices"}},
	{path: "/proc", protectedBy: []string{"ProtectKernelTunables"}},
	{path: "/sys", protectedBy: []string{"ProtectKernelTunables", "ProtectControlGroups"}},
}

// isOn reports whether a protection has a value other than no.
func (v *service) isOn(name string) bool {
	s := v.Last(name)
	return s.Or("") != "" && !s.IsFalse()
}

// setWritable translates ProtectSystem=strict. The weaker levels cannot be translated, because they deny access
// to some folders, while Landlock can only grant access.
func (v *service) setWritable() {
	s := v.Last("ProtectSystem")
	paths := v.List("ReadWritePaths", "ReadWriteDirectories")
	if s.Or("") != "strict" {
		if !s.IsFalse() {
			s.LeaveOut(onlyGrants)
		}
		paths.Judge(draft.LeftOut,
			"without ProtectSystem=strict, the program can write to other paths too. To allow only these paths, "+
				"list them in writable")
		return
	}
	v.p.Set("writable", "/dev/null", s)
	for _, from := range paths {
		for _, path := range v.words(from) {
			v.p.Extend("writable", strings.Replace(strings.TrimPrefix(path, "+"), "-+", "-", 1), from)
		}
	}
	for _, folder := range [][2]string{{"State", "%S"}, {"Runtime", "%t"}, {"Logs", "%L"}, {"Cache", "%C"}} {
		for _, from := range v.List(folder[0] + "Directory") {
			for _, word := range v.words(from) {
				name, _, _ := strings.Cut(word, ":")
				v.p.Extend("writable", "-"+v.expand(folder[1], nil)+"/"+name, s)
			}
		}
	}
	if v.isOn("PrivateTmp") {
		v.p.Extend("writable", "/tmp", s)
		v.p.Extend("writable", "/var/tmp", s)
	}
	for _, tree := range kernelTrees {
		if !slices.ContainsFunc(tree.protectedBy, v.isOn) {
			v.p.Extend("writable", "-"+tree.path, s)
		}
	}
	writable := v.p.Option("writable")
	writable.Value = strings.TrimPrefix(writable.Value, "/dev/null, ")
	if !v.p.Has("no_new_privileges") {
		s.Differ("writable includes no_new_privileges, so sudo and other setuid files give no rights")
	}
}
