package io.leasehold.spring.manual;

import com.mongodb.client.model.changestream.ChangeStreamDocument;
import org.bson.Document;

interface OrderCopy {
    void apply(ChangeStreamDocument<Document> change);
}
