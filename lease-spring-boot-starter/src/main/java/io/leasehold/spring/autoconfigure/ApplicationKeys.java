package io.leasehold.spring.autoconfigure;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.util.ClassUtils;

/** The keys that the application's own beans bind, or that a placeholder in an annotation or a property names. Creates no bean. */
record ApplicationKeys(ConfigurableListableBeanFactory beans, LeasePropertySources sources) {
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([^:{}$]+)");

    boolean include(ConfigurationPropertyName key) {
        Stream<String> ofBeans = Stream.of(beans.getBeanDefinitionNames()).flatMap(bean -> keysOf(bean).stream());
        // A placeholder may spell the key as an environment variable.
        return Stream.concat(ofProperties(), ofBeans)
                .anyMatch(own -> PropertyKeys.uniform(own).equals(PropertyKeys.uniform(key.toString()))
                        || PropertyKeys.name(own).isAncestorOf(key));
    }

    private Stream<String> ofProperties() {
        return sources.all().stream()
                .flatMap(source -> source instanceof IterableConfigurationPropertySource names
                        ? names.stream().map(source::getConfigurationProperty)
                        : Stream.empty())
                .filter(Objects::nonNull)
                .flatMap(property -> placeholdersIn(String.valueOf(property.getValue())));
    }

    private List<String> keysOf(String bean) {
        try {
            Class<?> declared = beans.getType(bean, false);
            if (declared == null || PropertyKeys.types().contains(declared)) {
                return List.of();
            }
            ConfigurationProperties bound = beans.findAnnotationOnBean(bean, ConfigurationProperties.class, false);
            return Stream.<Class<?>>iterate(ClassUtils.getUserClass(declared), Objects::nonNull, Class::getSuperclass)
                    .flatMap(type -> Stream.concat(
                            placeholdersIn(type), bound == null ? Stream.empty() : fieldsOf(type, bound.prefix())))
                    .toList();
        } catch (RuntimeException | LinkageError unloadable) {
            // The class needs a missing library.
            return List.of();
        }
    }

    private static Stream<String> fieldsOf(Class<?> type, String prefix) {
        return Stream.of(type.getDeclaredFields())
                .map(field -> prefix + "." + DataObjectPropertyName.toDashedForm(field.getName()));
    }

    private static Stream<String> placeholdersIn(Class<?> type) {
        Stream<AnnotatedElement> executables = Stream.<Executable>concat(
                        Stream.of(type.getDeclaredConstructors()), Stream.of(type.getDeclaredMethods()))
                .flatMap(each -> Stream.concat(Stream.of(each), Stream.of(each.getParameters())));
        return Stream.concat(Stream.of(type.getDeclaredFields()), executables)
                .flatMap(element -> Stream.of(element.getAnnotations()))
                .flatMap(annotation -> placeholdersIn(annotation.toString()));
    }

    private static Stream<String> placeholdersIn(String text) {
        return PLACEHOLDER.matcher(text).results().map(found -> found.group(1));
    }
}
