// Package apps is the extension that ships versions to the nodes, and serves apps.
//
// Package rollout decides how a new version of a set of configuration files or of an app reaches the nodes, and package
// deploy carries that out, with archive and appdir for the files. Package ingress serves the domains of apps, package
// appdata keeps their data, and package run executes one-off commands.
//
// The core does not import these packages, except that api/doctor imports rollout. The core has only what every program
// may use, such as replicas and the parser of an app's file.
package apps
