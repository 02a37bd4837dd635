// Package operate is the extension that shows operators the state of the cluster.
//
// Package problems keeps the one list of problems. The packages dashboard, metrics and notify present it, with the
// state of the programs, to browsers, to Prometheus and to the receivers of alerts. They read from the core and from
// apps, and the core does not import them.
package operate
