package concord;

/** Where this process runs. Both parts may be null. */
record Location(String zone, String region) { }
