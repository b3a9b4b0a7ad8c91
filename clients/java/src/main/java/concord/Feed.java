package concord;

/** Where a subscription gets its settings: from the servers, or from a unit test. */
interface Feed {
    /** For values that a test sets. */
    Feed NONE = new Feed() {
        @Override
        public void report() {
        }

        @Override
        public void close() {
        }
    };

    /** Sends the state of the subscription now, rather than with the next poll. */
    void report();

    void close();
}
