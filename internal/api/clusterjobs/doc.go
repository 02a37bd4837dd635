// Package clusterjobs finds, resumes and runs scheduled jobs in a cluster, for the methods of all three namespaces.
//
// There are three kinds of job. A job with the partition policy QUORUM has one schedule for the whole cluster; see
// [Leased]. Any other job in the files has a schedule on each node; see [Unleased]. The scheduler controls the
// schedule of a job with replicas; see [FindReplicated].
package clusterjobs
