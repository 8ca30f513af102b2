package io.leasehold.spring.manual;

import com.mongodb.MongoServerException;
import com.mongodb.client.MongoClient;

class LossyOrderChanges extends OrderChanges {
    LossyOrderChanges(MongoClient mongo, OrderCopy copy) {
        super(mongo, copy);
    }

    @Override
    public void read(Reading reading) {
        try {
            super.read(reading);
        } catch (MongoServerException e) {
            if (e.getCode() != 286) throw e; // ChangeStreamHistoryLost
            reading.forgetPosition();
        }
    }
}
