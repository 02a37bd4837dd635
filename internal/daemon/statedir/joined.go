package statedir

// JoinedFile is an empty state file that exists from "supvisors join" until the daemon starts. It tells the daemon that
// the join is later than any stored decision to stay out of the cluster.
const JoinedFile = "joined.pending"
