package importer

import (
	"slices"
	"strings"
)

func (v *service) setResources() {
	for name := range strings.FieldsSeq("NOFILE NPROC CORE MEMLOCK STACK AS CPU FSIZE") {
		s := v.last("Limit" + name)
		if s.or("") == "" {
			continue
		}
		limits := strings.Split(s.value, ":")
		for i, limit := range limits {
			switch d, err := parseSpan(limit); {
			case limit == "infinity":
				limits[i] = "unlimited"
			case name == "CPU" && err == nil:
				limits[i] = seconds(d)
			case !consistsOf(limit, digits):
				limits[i] = byteSize(limit)
			}
		}
		if name == "NOFILE" && slices.Contains(limits, "unlimited") {
			s.differ("the kernel allows no more open files than fs.nr_open, which is %s by default", maxOpenFiles)
			limits = strings.Split(strings.ReplaceAll(s.value, "infinity", maxOpenFiles), ":")
		}
		v.p.set("rlimit_"+strings.ToLower(name), strings.Join(limits, ":"), s)
	}
	v.p.copy("nice", v.last("Nice"))
	v.p.copy("oom_score_adj", v.last("OOMScoreAdjust"))
	v.p.copy("cpu_max", v.last("CPUQuota"))
	for _, s := range v.list("CPUAffinity") {
		for cpus := range strings.FieldsSeq(strings.ReplaceAll(s.value, ",", " ")) {
			v.p.extend("cpu_affinity", cpus, s)
		}
	}
	v.setCgroupLimit("memory_max", v.last("MemoryMax", "MemoryLimit"), byteSize)
	v.setCgroupLimit("memory_high", v.last("MemoryHigh"), byteSize)
	v.setCgroupLimit("pids_max", v.last("TasksMax"), strings.TrimSpace)
}

const maxOpenFiles = "1048576"

func (v *service) setCgroupLimit(key string, s *setting, convert func(string) string) {
	switch value := s.or("infinity"); {
	case value == "infinity":
		s.keep("no limit")
	case strings.HasSuffix(value, "%"):
		s.leaveOut("%s takes no share of the host. Add it with an absolute value", key)
	default:
		v.p.set(key, convert(value), s)
	}
}

func (v *service) setProtection() {
	if s := v.last("NoNewPrivileges"); s.isTrue() {
		v.p.set("no_new_privileges", "true", s)
	}
	v.extendWithWords("groups", v.list("SupplementaryGroups"))
	v.extendWithWords("state_directory", v.list("StateDirectory"))
	v.extendWithWords("runtime_directory", v.list("RuntimeDirectory"))
	// Without root, private_tmp fails every start. Only a unit with a user proves that the daemon will have root.
	if s := v.last("PrivateTmp"); s.or("") != "" && !s.isFalse() {
		if v.p.has("user") && !v.isPersonal() {
			v.p.set("private_tmp", "true", s)
		} else {
			s.leaveOut("private_tmp needs a daemon that runs as root. If yours does, add private_tmp=true")
		}
	}
	v.setCapabilities()
	v.setWritable()
}

func (v *service) extendWithWords(key string, all settings) {
	for _, s := range all {
		for _, word := range v.words(s) {
			name, link, _ := strings.Cut(word, ":")
			if v.p.extend(key, strings.TrimSuffix(name, "/"), s); link != "" {
				s.differ("the daemon makes no link %s. Make it in pre_start", link)
			}
		}
	}
}

const noExceptions = "capabilities takes no list of exceptions. List those that the program needs"

// setCapabilities never grants more than systemd does. Root has the bounding set, and other users the ambient one.
func (v *service) setCapabilities() {
	bounding, ambient := v.list("CapabilityBoundingSet"), v.list("AmbientCapabilities")
	limits := v.named("CapabilityBoundingSet")
	allowed, open := capabilityNames(bounding)
	granted, from := allowed, limits
	if account := v.p.option("user"); account != nil && !among(account.value, "root 0") {
		wanted, inverted := capabilityNames(ambient)
		granted = slices.DeleteFunc(wanted, func(name string) bool {
			return len(limits) > 0 && slices.Contains(allowed, name) == open
		})
		if from = append(ambient, limits...); inverted {
			granted = nil
			ambient.judge(leftOut, noExceptions)
		}
		if len(limits) > 0 && (open || len(granted) < len(allowed)) {
			bounding.judge(differs, "the program keeps only its ambient capabilities, and files can give it no others")
		}
	} else if ambient.judge(same, "root has all capabilities of its bounding set"); open {
		bounding.judge(leftOut, noExceptions)
		return
	}
	if len(from) == 0 {
		return
	}
	if len(granted) == 0 {
		granted = []string{"none"}
	}
	v.p.set("capabilities", strings.Join(granted, ", "), from...)
}

// capabilityNames merges the lines of a set. If inverted is true, the set has all capabilities except the names.
func capabilityNames(all settings) (names []string, inverted bool) {
	for i, s := range all {
		list, exceptions := strings.CutPrefix(s.value, "~")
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

// setWritable translates ProtectSystem=strict. The weaker levels forbid some folders, and Landlock only grants.
func (v *service) setWritable() {
	s, paths := v.last("ProtectSystem"), v.list("ReadWritePaths", "ReadWriteDirectories")
	if s.or("") != "strict" {
		if !s.isFalse() {
			s.leaveOut(onlyGrants)
		}
		paths.judge(leftOut, "without ProtectSystem=strict, the program can write more than these. To allow no more, "+
			"list them in writable")
		return
	}
	v.p.set("writable", "/dev/null", s)
	for _, from := range paths {
		for _, path := range v.words(from) {
			v.p.extend("writable", strings.Replace(strings.TrimPrefix(path, "+"), "-+", "-", 1), from)
		}
	}
	for _, folder := range [][2]string{{"State", "%S"}, {"Runtime", "%t"}, {"Logs", "%L"}, {"Cache", "%C"}} {
		for _, from := range v.list(folder[0] + "Directory") {
			for _, word := range v.words(from) {
				name, _, _ := strings.Cut(word, ":")
				v.p.extend("writable", "-"+v.expand(folder[1], nil)+"/"+name, s)
			}
		}
	}
	if private := v.last("PrivateTmp"); private != nil && !private.isFalse() {
		v.p.extend("writable", "/tmp", s)
		v.p.extend("writable", "/var/tmp", s)
	}
	writable := v.p.option("writable")
	if writable.value = strings.TrimPrefix(writable.value, "/dev/null, "); !v.p.has("no_new_privileges") {
		s.differ("writable includes no_new_privileges, so sudo and other setuid files give no rights")
	}
}
