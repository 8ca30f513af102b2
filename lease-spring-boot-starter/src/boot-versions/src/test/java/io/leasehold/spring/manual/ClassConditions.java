package io.leasehold.spring.manual;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.core.type.classreading.SimpleMetadataReaderFactory;
import org.springframework.util.ClassUtils;

/**
 * Spring ignores a {@code @ConditionalOnClass} that names a missing class if it reads the annotation by reflection. That
 * happens in tests that register auto-configurations as classes, so they have to leave those out.
 */
@NullMarked
public final class ClassConditions {
    private ClassConditions() {}

    /** Reads the class file, as an application does. */
    public static boolean areMet(String autoConfiguration) {
        try {
            Map<String, Object> condition = new SimpleMetadataReaderFactory()
                    .getMetadataReader(autoConfiguration)
                    .getAnnotationMetadata()
                    .getAnnotationAttributes(ConditionalOnClass.class.getName(), true);
            return condition == null
                    || Stream.of((String[]) condition.get("value")).allMatch(name -> ClassUtils.isPresent(name, null));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
