package why

const MaxCauses = maxCauses
