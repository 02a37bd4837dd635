package config

import "slices"

// SourceFiles returns the files from which the node reads its configuration: the main file, the included files
// (even unreadable ones), rules files, template sources, the cluster secret, and the styles and icon of the web
// pages. Files of configuration sets and apps are not included.
func (c *Config) SourceFiles() []string {
	files := append([]string{c.Path}, c.Included...)
	for _, skipped := range c.Document().Skipped {
		if skipped.Err != nil {
			files = append(files, skipped.Path)
		}
	}
	for _, t := range c.Templates {
		if t.App.Name == "" {
			files = append(files, t.Source)
		}
	}
	if v := c.Supvisors; v != nil {
		files = slices.Concat(files, c.FindRulesFiles(), v.CSSFiles, []string{v.SoftwareIcon, c.clusterSecretFile()})
	}
	return sortedPaths(files)
}

// TLSFiles returns the certificates and keys of all ports.
func (c *Config) TLSFiles() (files []string) {
	for _, server := range c.Inet {
		files = append(files, server.CertFile, server.KeyFile, server.CACerts)
	}
	for _, rest := range c.Rest {
		files = append(files, rest.Server.CertFile, rest.Server.KeyFile, rest.Server.CACerts)
	}
	return sortedPaths(files)
}

// EnvironmentFiles returns the files of env_files and secret_env that programs need in order to start.
func (c *Config) EnvironmentFiles() (files []string) {
	for _, group := range c.Groups {
		if group.App != "" { // An operator chooses these paths, so they must not be opened with the daemon's rights.
			continue
		}
		for _, spec := range group.Specs {
			for _, file := range spec.EnvFiles {
				if !file.Optional {
					files = append(files, file.Path)
				}
			}
			for _, file := range spec.Secrets {
				files = append(files, file.Path)
			}
		}
	}
	return sortedPaths(files)
}

// clusterSecretFile returns the path in cluster_secret_file, or "". A Config keeps only the content of that file.
func (c *Config) clusterSecretFile() (path string) {
	l := c.source.newLoader()
	l.readSupervisord() // The path may use variables from [supervisord] environment.
	s := l.section(supvisorsSection)
	if _, given := s.lookup("cluster_secret_file"); given {
		s.read([]option{newOption("cluster_secret_file", "", "", &path, s.resolvePath)})
	}
	return path
}

// sortedPaths sorts paths, and drops empty and repeated ones.
func sortedPaths(paths []string) []string {
	slices.Sort(paths)
	return slices.DeleteFunc(slices.Compact(paths), func(path string) bool { return path == "" })
}
